// like_docker COMMAND...: runs a command with the restrictions of a default Docker container.
//
// It needs root, and a mount namespace of its own, as in_debian of tests/support/debian.sh gives.
#define _GNU_SOURCE
#include <errno.h>
#include <linux/capability.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#define COUNT(array) (sizeof(array) / sizeof(*(array)))

static const char* const read_only_folders[] = {"/proc/sys", "/sys/fs/cgroup"};

static const int kept_capabilities[] = {
    CAP_AUDIT_WRITE, CAP_CHOWN,  CAP_DAC_OVERRIDE, CAP_FOWNER,    CAP_FSETID,
    CAP_KILL,        CAP_MKNOD,  CAP_NET_RAW,      CAP_SETFCAP,   CAP_NET_BIND_SERVICE,
    CAP_SETGID,      CAP_SETUID, CAP_SETPCAP,      CAP_SYS_CHROOT};

static const unsigned forbidden_calls[] = {
    SYS_unshare, SYS_setns,   SYS_mount,       SYS_umount2,         SYS_pivot_root,
    SYS_fsopen,  SYS_fsmount, SYS_move_mount,  SYS_open_tree,       SYS_mount_setattr,
    SYS_keyctl,  SYS_add_key, SYS_request_key, SYS_perf_event_open, SYS_io_uring_setup};

static const unsigned namespace_flags = CLONE_NEWCGROUP | CLONE_NEWIPC | CLONE_NEWNET |
                                        CLONE_NEWNS | CLONE_NEWPID | CLONE_NEWUSER | CLONE_NEWUTS;

static void must(int result, const char* what) {
    if (result < 0) {
        fprintf(stderr, "like_docker: %s: %m\n", what);
        exit(125);
    }
}

static void make_read_only(const char* folder) {
    must(mount(folder, folder, NULL, MS_BIND, NULL), folder);
    must(mount(NULL, folder, NULL, MS_BIND | MS_REMOUNT | MS_RDONLY, NULL), folder);
}

// Makes `call` fail with `error`, if its first argument has one of `flags` or if `flags` is 0.
static void forbid(unsigned call, unsigned flags, unsigned error) {
    struct sock_filter steps[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, call, flags == 0 ? 2 : 0, 3),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args)),  // little-endian
        BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, flags, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | error),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)};
    const struct sock_fprog filter = {.len = COUNT(steps), .filter = steps};
    must(prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter), "cannot filter system calls");
}

// Limits the bounding set, from which root's next program gets its capabilities.
static void drop_capabilities(void) {
    unsigned long long kept = 0;
    for (size_t i = 0; i < COUNT(kept_capabilities); ++i)
        kept |= 1ULL << kept_capabilities[i];
    for (unsigned long each = 0; prctl(PR_CAPBSET_READ, each) >= 0; ++each)
        if ((kept >> each & 1) == 0)
            must(prctl(PR_CAPBSET_DROP, each), "cannot drop a capability");
}

int main(int argc, char** argv) {
    if (argc < 2) {
        fputs("usage: like_docker COMMAND...\n", stderr);
        return 2;
    }
    for (size_t i = 0; i < COUNT(read_only_folders); ++i)
        make_read_only(read_only_folders[i]);
    for (size_t i = 0; i < COUNT(forbidden_calls); ++i)
        forbid(forbidden_calls[i], 0, EPERM);
    forbid(SYS_clone, namespace_flags, EPERM);
    // A filter cannot read the flags of clone3. After this error, the C library falls back to
    // clone.
    forbid(SYS_clone3, 0, ENOSYS);
    drop_capabilities();
    must(execvp(argv[1], argv + 1), argv[1]);
}
