/* Preloaded into a musterd: what harness/machine.py does to its clock and to its disk. Each
   variable names a file with a number, that is read again at every call; without the variable all
   is as ever.

     CLOCK_SHIM   the wall clock is so many seconds ahead; the monotonic clocks are left alone
     DISK_SHIM    each sync of a file, and each write that is one, takes so many milliseconds longer

   BUFFER_SHIM holds a number itself: the largest socket buffer. It stands in for net.core.rmem_max
   and wmem_max, which a network namespace cannot change. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <time.h>

typedef int (*Clock)(clockid_t, struct timespec*);
typedef int (*Sync)(int);
typedef ssize_t (*Write)(int, const void*, size_t, off_t);
typedef int (*SetOption)(int, int, int, const void*, socklen_t);

static long long wanted(const char* variable) {
    const char* const path = getenv(variable);
    FILE* const file = path ? fopen(path, "re") : NULL;
    long long number = 0;
    if (file) {
        if (fscanf(file, "%lld", &number) != 1)
            number = 0;
        fclose(file);
    }
    return number;
}

int clock_gettime(clockid_t id, struct timespec* at) {
    static Clock real;
    if (!real)
        real = (Clock)dlsym(RTLD_NEXT, "clock_gettime");
    const int result = real(id, at);
    if (result == 0 && id == CLOCK_REALTIME)
        at->tv_sec += wanted("CLOCK_SHIM");
    return result;
}

/* In steps, so that a disk that hangs can be let go. */
static void take_long(void) {
    const long step = 10;
    const struct timespec wait = {0, step * 1000000};
    for (long waited = 0; waited < wanted("DISK_SHIM"); waited += step)
        nanosleep(&wait, NULL);
}

static int synced(const char* name, int fd) {
    take_long();
    return ((Sync)dlsym(RTLD_NEXT, name))(fd);
}

ssize_t pwrite(int fd, const void* bytes, size_t size, off_t at) {
    if (fcntl(fd, F_GETFL) & O_DSYNC)
        take_long();
    return ((Write)dlsym(RTLD_NEXT, "pwrite"))(fd, bytes, size, at);
}

int fsync(int fd) {
    return synced("fsync", fd);
}

int fdatasync(int fd) {
    return synced("fdatasync", fd);
}

int setsockopt(int fd, int level, int name, const void* value, socklen_t size) {
    const char* const text = getenv("BUFFER_SHIM");
    const int limit = text ? atoi(text) : 0;
    if (text && level == SOL_SOCKET && (name == SO_RCVBUF || name == SO_SNDBUF) &&
        *(const int*)value > limit)
        value = &limit;
    return ((SetOption)dlsym(RTLD_NEXT, "setsockopt"))(fd, level, name, value, size);
}
