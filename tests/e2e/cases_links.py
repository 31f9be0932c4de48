"""Which symbolic links the programs follow, and which files they replace."""
import concurrent.futures
import json
import os
import threading
from pathlib import Path

from cases_backup import back_up
from cases_hosts import new_agents, states
from harness.agents import BINARIES, run_in
from harness.background import Background
from harness.cases import Skipped, case
from harness.enrolment import Admin, data_of, form_enrolled, identity_of, succeeds
from harness.waiting import check, check_equal, wait_until

NOBODY = 65534
AS_NOBODY = ("setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups", "--pdeathsig=KILL")


def link(path, target, owner=NOBODY):
    """Atomically replaces `path` with a link of this owner."""
    temporary = path.with_name("next-link")
    temporary.symlink_to(target)
    os.lchown(temporary, owner, owner)
    temporary.replace(path)
    return path


def private_file(run, text="notes"):
    path = Path(run.directory, "private")
    path.write_text(text)
    path.chmod(0o600)
    return path


def files_in(folder):
    """Returns the owner and the content, or a link's target, of each file below the folder."""
    return {path: (path.lstat().st_uid, os.readlink(path) if path.is_symlink() else path.read_bytes())
            for path in Path(folder).rglob("*") if path.is_symlink() or path.is_file()}


def init(agent, *flags, admin_key=None, identity=None):
    return agent.cli("init", f"--node={agent.name}", f"--admin-key={admin_key or Path(agent.directory, 'admin.key')}",
                     f"--identity={identity or identity_of(agent)}", f"--data-dir={data_of(agent)}", *flags)


def restore(backup, directory):
    return run_in(None, BINARIES["musterd"], "restore", backup, f"--data-dir={directory}")


def check_refused(run, path, command):
    """The command must name the link and its target, advise no command, and change nothing."""
    before = files_in(run.directory)
    done = command()
    check(done.returncode == 1 and f"{path} is another user's symbolic link" in done.stderr, f"{path.name}: {done}")
    check(os.readlink(path) in done.stderr and "remove it" in done.stderr and "chown" not in done.stderr, done.stderr)
    check(files_in(run.directory) == before, f"the command has changed a file after it saw {path.name}")


def stopped_host(run):
    """Returns an invited host that has run, and its backup."""
    agent = run.cluster().add("muster", data=True)
    form_enrolled([agent]).invite(agent, "absent")  # A change of the list also writes the keyring.
    backup = back_up(agent)
    agent.terminate()
    return agent, backup


# ---- Other users' links in the data directory ----

@case(needs=("root", "muster"))
def init_refuses_the_link_of_another_user_until_root_adopts_it(run):
    agent, _ = stopped_host(run)
    for name in "hosts", "keyring":
        path = data_of(agent) / name
        moved = path.rename(Path(run.directory, name))
        for target in "missing", private_file(run), moved:
            link(path, target)
            for flags in (), ["--force"]:
                check_refused(run, path, lambda: init(agent, *flags))
        os.lchown(path, 0, 0)
        check_equal(init(agent, "--force").returncode, 0, f"init with root's link for {name}")
        check(path.is_symlink(), f"root's link for {name} was replaced")


@case(budget=90, needs=("root", "muster"))
def init_follows_no_link_that_appears_while_it_runs(run):
    agent, _ = stopped_host(run)
    secret = Path(run.directory, "other-keyring")
    fingerprint = json.loads(succeeds(agent, "keygen", f"--keyring={secret}", "--json").stdout)["fingerprint"]
    before = secret.read_bytes()
    is_done = threading.Event()

    def keep_linking(path):
        own, temporary = path.read_bytes(), path.with_name("next-file")
        while not is_done.is_set():
            temporary.write_bytes(own)
            link(path, secret)
            temporary.replace(path)

    for name in "hosts", "keyring":
        is_done.clear()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            linking = pool.submit(keep_linking, data_of(agent) / name)
            try:
                for _ in range(100):
                    done = init(agent, "--force")
                    check(done.returncode == 0 or "symbolic link" in done.stderr, f"init failed otherwise: {done}")
                    check(fingerprint not in done.stdout, "init took the key from the link's target")
                    check(secret.read_bytes() == before, "init overwrote the link's target")
            finally:
                is_done.set()
            linking.result()
        # The last swap has left the host's own file, so the same command now works and keeps the host's key.
        done = init(agent, "--force")
        check(done.returncode == 0 and fingerprint not in done.stdout, f"init after the swaps of {name}: {done}")


@case(needs=("root", "muster"))
def a_restore_and_an_agent_of_root_refuse_the_link_of_another_user(run):
    agent, backup = stopped_host(run)
    for name in ("lock", "hosts", "hosts.replaced", "hosts.spare", "keyring", "keyring-0123abcd", "state.db",
                 "journal.db-wal", "journal.db-seq", "election.state", "data-loss", "encrypted",
                 "kv.former-1900000000"):
        path, aside = data_of(agent) / name, Path(run.directory, "aside")
        if path.exists():
            path.rename(aside)
        for target in private_file(run), Path(run.directory, "missing"):
            link(path, target)
            check_refused(run, path, lambda: restore(backup, data_of(agent)))
            check_refused(run, path, lambda: run_in(None, *agent.command([])))
        path.unlink()
        if aside.exists():
            aside.rename(path)
    succeeds(agent.start(), "hosts")


@case(needs=("root", "muster"))
def the_links_of_a_hook_neither_stop_a_restore_nor_are_removed(run):
    agent, backup = stopped_host(run)
    private = private_file(run)
    links = [link(data_of(agent) / name, private) for name in ("current", "current.new", "restore-point")]
    check_equal(restore(backup, data_of(agent)).returncode, 0, "the restore")
    check_equal(init(agent, "--force").returncode, 0, "init")
    succeeds(agent.start(), "hosts")
    check_equal([path.readlink() for path in links], [private] * len(links), "the links")
    check_equal(private.read_text(), "notes", "their target")


@case(needs=("root", "muster"))
def an_unprivileged_agent_follows_its_own_link_and_root_validates_without_it(run):
    agent = run.cluster().add("muster", data=True, under=AS_NOBODY)
    keyring = Path(agent.directory, "real-keyring")
    succeeds(agent, "keygen", f"--keyring={keyring}")
    data_of(agent).mkdir()
    path = link(data_of(agent) / "keyring", keyring)
    os.chmod(run.directory, 0o755)
    for each in agent.directory, data_of(agent), keyring:
        os.chown(each, NOBODY, NOBODY)
    before = keyring.read_text()
    succeeds(agent.start(), "keys", "rotate")
    check(path.is_symlink() and keyring.read_text() != before, "the rotation did not write through the link")

    validate = BINARIES["musterd"], "--validate", f"--data-dir={data_of(agent)}"
    done = run_in(None, *validate, "--discover=prod")
    check(done.returncode == 0 and f"the keys were not checked, because {path}" in done.stderr, done)
    check(f"read {path}" not in done.stderr and done.stderr.count("warning") == 1, done.stderr)
    check_equal(run_in(None, *validate, f"--keyring={run.directory}/missing").returncode, 2, "a keyring elsewhere")
    beside = f"--keyring={data_of(agent)}-keys/missing"
    check_equal(run_in(None, *validate, beside).returncode, 2, "a keyring in a folder whose name starts alike")
    check_equal(run_in(None, *validate, f"--keyring={path}").returncode, 0, "the keyring in the directory")


@case(needs=("root", "muster"))
def an_error_advises_no_command_that_would_follow_the_link_of_a_hook(run):
    agent = run.cluster().add("muster", data=True, under=AS_NOBODY)
    data_of(agent).mkdir(parents=True)
    os.chmod(run.directory, 0o755)
    path, target = data_of(agent) / "keyring", private_file(run)
    for mode, command in (0o600, "run: chown"), (0o644, "run: chmod"):
        target.chmod(mode)
        link(path, target)
        error = run_in(None, *agent.command([])).stderr
        check(f"symbolic link to {target}" in error and "run:" not in error, error)
        link(path, target, owner=0)
        error = run_in(None, *agent.command([])).stderr
        check(command in error, error)


@case(needs=("root", "muster"))
def doctor_advises_no_mode_for_the_link_of_a_hook(run):
    agent, _ = stopped_host(run)
    agent.start()
    path, target = data_of(agent) / "keyring", private_file(run)
    target.chmod(0o644)
    for owner in NOBODY, 0:
        link(path, target, owner)
        report = succeeds(agent, "doctor", code=4).stdout
        check_equal((f"symbolic link to {target}" in report, "mode to 600" in report), (owner != 0, owner == 0), report)


# ---- FIFOs in the data directory ----

@case(needs="muster")
def no_program_waits_at_a_fifo_under_one_of_its_names(run):
    agent, backup = stopped_host(run)
    os.mkfifo(data_of(agent) / "requests")  # a hook's own
    for name in "lock", "hosts", "keyring", "election.state":
        path, aside = data_of(agent) / name, Path(run.directory, "aside")
        if path.exists():
            path.rename(aside)
        os.mkfifo(path)
        results = [restore(backup, data_of(agent)), run_in(None, *agent.command([]))]
        for done in results + ([init(agent, "--force")] if name in ("hosts", "keyring") else []):
            check(done.returncode == 1 and f"{path} is a FIFO" in done.stderr, done)
        path.unlink()
        if aside.exists():
            aside.rename(path)
    check_equal(restore(backup, data_of(agent)).returncode, 0, "the restore")
    succeeds(agent.start(), "hosts")


@case(needs="muster")
def a_restore_beside_a_running_agent_only_says_to_stop_it(run):
    agent, backup = stopped_host(run)
    agent.start()
    os.mkfifo(data_of(agent) / "election.state")
    done = restore(backup, data_of(agent))
    check(done.returncode == 1 and "stop it first" in done.stderr, done)


@case(needs="muster")
def a_backup_does_not_wait_at_a_fifo(run):
    agent = run.cluster().add("muster", data=True).start()
    path = data_of(agent) / "hosts"
    os.mkfifo(path)
    check(f"{path} is a FIFO" in succeeds(agent, "backup", f"{run.directory}/backup", code=1).stderr, "the error")
    path.unlink()
    back_up(agent)


# ---- What root may still do ----

@case(needs=("root", "muster"))
def root_follows_its_own_links(run):
    agent = run.cluster().add("muster", data=True)
    real = Path(run.directory, "real")
    (real / "data").mkdir(parents=True)
    key, output, cursor = (Path(agent.directory, name) for name in (f"{agent.name}.admin-key", "output", "cursor"))
    files = identity_of(agent), key, output
    data_of(agent).symlink_to(real / "data")
    for path in files:
        (real / path.name).touch()
        path.symlink_to(real / path.name)
    admin = Admin(agent, "--force")
    admin.invite(agent.start(), "n2")
    succeeds(agent, "render", "-", f"--write={output}", input="text")

    saved = real / "cursor"
    watch = Background.muster(run, agent, "watch", "--on=user", f"--cursor={saved}")
    position = wait_until(lambda: saved.exists() and saved.read_text(), 30, "the cursor")
    watch.close()
    cursor.symlink_to(saved)
    succeeds(agent, "event", "deploy")
    watch = Background.muster(run, agent, "watch", "--on=user", f"--cursor={cursor}")
    wait_until(lambda: saved.read_text() != position, 30, "the cursor's new position")
    watch.close()

    backup = back_up(agent)
    agent.terminate()
    link(data_of(agent) / "lock", private_file(run), owner=0)
    os.chown(data_of(agent), NOBODY, NOBODY)
    for _ in range(2):
        check_equal(restore(backup, data_of(agent)).returncode, 0, "the restore")
    admin.invite(agent.start(), "n3")
    for path in (*files, cursor, data_of(agent)):
        check(path.is_symlink() and path.stat().st_size > 0, f"{path.name} was replaced, or its target is empty")


@case(budget=90, needs=("root", "muster"))
def a_restore_keeps_the_evictions_in_files_of_root_and_reaches_a_private_volume(run):
    first, second = agents = new_agents(run.cluster(), 2)
    admin = form_enrolled(agents)
    backup = back_up(first)
    admin.run(first, "evict", second.name, "--yes")
    second.kill()
    first.terminate()
    os.chmod(first.directory, 0o700)
    os.chown(data_of(first), NOBODY, NOBODY)
    check_equal(restore(backup, data_of(first)).returncode, 0, "the restore")
    check_equal({path.stat().st_uid for path in data_of(first).iterdir() if path.is_file()}, {NOBODY}, "the owners")
    check_equal(list(states(first.start())), [first.name], "the hosts")


# ---- Files that a command is told to write ----

@case(needs=("root", "muster"))
def no_command_follows_a_link_that_the_kernel_refuses(run):
    """The mount option refuses links as fs.protected_symlinks does in /tmp, but only in one folder."""
    agent = run.cluster().add("muster", data=True).start()
    folder, target = Path(run.directory, "public"), private_file(run, "")
    folder.mkdir()
    path = folder / "link"
    script = f'mount -t tmpfs -o nosymfollow none {folder} || exit 77; ln -s {target} {path} && exec "$@"'
    new_cluster = ("init", "--force", f"--data-dir={run.directory}/data")
    for arguments in (("backup", path), ("render", "-", f"--write={path}"),
                      ("render", "-", "--in-place", f"--write={path}"),
                      (*new_cluster, f"--identity={run.directory}/identity", f"--admin-key={path}"),
                      (*new_cluster, f"--identity={path}", f"--admin-key={run.directory}/admin.key")):
        done = run_in(None, "unshare", "-m", "sh", "-c", script, "sh", BINARIES["muster"], f"--api={agent.socket}",
                      *arguments, input="text")
        if done.returncode == 77:
            raise Skipped("cannot mount a folder with nosymfollow")
        check_equal(target.read_text(), "", f"the link's target after {arguments}")
        check(done.returncode == 1 and f"cannot follow the symbolic link {path}" in done.stderr, done)


@case(needs="muster")
def a_secret_replaces_no_device_or_pipe(run):
    agent = run.cluster().add("muster", data=True)
    admin = form_enrolled([agent])
    identity = admin.invite(agent, agent.name)
    agent.terminate()
    fifo, stdout = Path(run.directory, "fifo"), Path(run.directory, "stdout")
    os.mkfifo(fifo)
    stdout.symlink_to("/proc/self/fd/1")  # like /dev/stdout, which a faulty program would destroy
    before = files_in(run.directory)
    for path in stdout, fifo:
        for flags in ["--force"], ():
            for done in (init(agent, *flags, admin_key=path), init(agent, *flags, identity=path),
                         agent.cli("enrol", f"--identity={path}", *flags, input=identity)):
                check(done.returncode == 1 and f"{path}: it is not a regular file" in done.stderr, done)
    check(fifo.is_fifo() and files_in(run.directory) == before, "a refused command has changed a file")
