"""Files with a secret: those into which a command prints one, and those from which the agent reads one."""
import json
import os
import re
import shlex
import stat
import subprocess
from pathlib import Path

from cases_ignored_input import validate_as_installed
from harness.agents import BINARIES, ENVIRONMENT, run_in
from harness.cases import Run, case
from harness.enrolment import Admin, identity_of, succeeds
from harness.waiting import check, check_equal

KEY = "AAECAwQFBgcICQoLDA0ODw=="
OTHER_GROUP = 65534


def mode_after(run: Run, *command: str, text: str = "") -> int:
    """Runs the command with `text` as its input, and returns the mode of the file that gets its output."""
    path = Path(run.directory, "output")
    with path.open("w") as file:
        path.chmod(0o664)
        done = subprocess.run(command, input=text, stdout=file, stderr=subprocess.PIPE, text=True, timeout=90,
                              env=ENVIRONMENT)
    check(done.returncode == 0 and path.read_text(), f"the command printed nothing: {done}")
    return stat.S_IMODE(path.stat().st_mode)


def exposed_files(output: str) -> list[str]:
    return re.findall(r"(/\S+) has a secret", output)


@case(needs="muster", budget=180)
def a_command_makes_its_output_file_private_only_if_it_prints_a_secret(run: Run) -> None:
    shared = run.cluster().add("muster", data=True, config=f'encrypt_key = "{KEY}"\n').start()
    invited = run.cluster().add("muster", data=True)
    admin = Admin(invited)
    invited.start()
    for agent, line, mode in ((shared, "keygen", 0o600), (shared, "keys list", 0o600),
                              (shared, "keys rotate --show --json", 0o600),
                              (invited, f"invite new --admin-key={admin.key}", 0o600),
                              (shared, f"keygen --keyring={run.directory}/keyring", 0o664),
                              (shared, "keys status", 0o664), (shared, "keys rotate", 0o664)):
        found = mode_after(run, BINARIES["muster"], f"--api={agent.socket}", *line.split())
        check_equal(oct(found), oct(mode), f"the mode after `{line}`")
    fifo = Path(run.directory, "fifo")
    os.mkfifo(fifo)
    fifo.chmod(0o644)
    done = run_in(None, "sh", "-c", '"$0" keygen 1<>"$1"', BINARIES["muster"], str(fifo))
    check_equal((done.returncode, done.stderr, stat.S_IMODE(fifo.stat().st_mode)), (0, "", 0o644), "a pipe")


@case(needs="muster")
def an_import_makes_its_output_file_private_only_if_it_may_hold_a_secret(run: Run) -> None:
    def service(**keys: object) -> dict[str, object]:
        return {"service": {"name": "web", "port": 80, "check": {"interval": "5s", **keys}}}

    for kind, given, mode in (("serf", {"encrypt_key": KEY}, 0o600), ("serf", {"rpc_auth": "token"}, 0o600),
                              ("serf", {"event_handlers": ["page token"]}, 0o600), ("serf", {"node_name": "a"}, 0o664),
                              ("consul", service(http="http://127.0.0.1/", header={"Key": ["token"]}), 0o600),
                              ("consul", service(http="http://127.0.0.1/?key=token"), 0o600),
                              ("consul", service(args=["ping", "token"]), 0o600),
                              ("consul", service(http="http://127.0.0.1/"), 0o664)):
        found = mode_after(run, BINARIES["musterd"], f"import-{kind}", "-", text=json.dumps(given))
        check_equal(oct(found), oct(mode), f"the mode after importing {given}")


@case(needs="root")
def the_service_can_read_an_imported_file_and_gets_no_other_file(run: Run) -> None:
    convert = f'echo {shlex.quote(json.dumps({"encrypt_key": KEY}))} | "$0" import-serf -'
    for change, file, expected in ((":", "musterd.toml", "muster 600"), (":", "conf.d/a.toml", "muster 600"),
                                   ("ln -sf ../linked musterd.toml", "../linked", "muster 600"),
                                   (":", "../elsewhere", "0 600")):
        owner = "%u" if expected.startswith("0") else "%U"
        said = validate_as_installed(f"{change}; {convert} >{file}; stat -c 'file: {owner} %a' {file} >&2")
        check(f"file: {expected}" in said and "cannot read" not in said and not exposed_files(said),
              f"the import into {file}: {said}")


@case(needs="root")
def validate_does_not_advise_opening_a_private_file_to_the_readers(run: Run) -> None:
    said = validate_as_installed("chmod 600 conf.d/a.toml")
    check("run `chown muster /etc/muster/conf.d/a.toml`" in said, f"the advice: {said}")


@case(needs=("root", "muster"))
def validate_names_a_file_only_if_it_has_a_secret_that_others_can_read(run: Run) -> None:
    config, token = Path(run.directory, "musterd.toml"), Path(run.directory, "token")
    token.write_text("a-long-made-up-token\n")
    token.chmod(0o644)

    def named(text: str, mode: int = 0o644, group: int = 0) -> list[str]:
        config.write_text(text + "\n")
        os.chown(config, 0, group)
        config.chmod(mode)
        done = run_in(None, BINARIES["musterd"], f"--config={config}", "--ephemeral", "--validate")
        check_equal(done.returncode, 0, f"the exit code: {done.stderr}")
        return exposed_files(done.stderr)

    key = f'encrypt_key = "{KEY}"'
    os.chmod(run.directory, 0o700)
    check_equal(named(key), [], "a file in a private directory")
    os.chmod(run.directory, 0o755)
    for text in (key, 'rpc_addr = "127.0.0.1"\nrpc_auth = "token"',
                 'consul_addr = "127.0.0.1"\nconsul_token = "a-long-made-up-token"'):
        check_equal(named(text), [str(config)], f"a readable file with {text}")
    check_equal(named(f'consul_addr = "127.0.0.1"\nconsul_token_file = "{token}"'), [str(token)], "a token's file")
    check_equal(named('node = "a"\nrpc_auth = ""'), [], "a file without a secret")
    hook = '[[hook]]\nname = "h"\non = "start"\nrun = ["true", "now"]\n'
    service = '[[provide]]\nname = "w"\nport = 80\n'
    for text in (hook + 'environment = {TEAM = "ops", PATH = "/usr/bin", TOKEN = "abcd"}',
                 service + 'check = "http"\nheaders = {Authorization = "Bearer abcd"}',
                 service + '[[provide.checks]]\ncheck = "command"\nrun = ["true"]\nenvironment = {TOKEN = "abcd"}'):
        check_equal(named(text), [str(config)], f"a readable file with {text}")
        check_equal(named(text, 0o600), [], f"a private file with {text}")
    for text in (hook + 'environment = {TEAM = "ops", EMPTY = ""}', '[tag]\nrole = "database"',
                 hook + 'environment = {PATH = "/usr/local/bin", MAILTO = "root", LC_ALL = "C.UTF-8"}',
                 service + 'check = "http"\nheaders = {host = "example.com"}\nmeta = {version = "1.2.3"}'):
        check_equal(named(text), [], f"a harmless file with {text}")
    check_equal(named(key, 0o640, OTHER_GROUP), [str(config)], "a file that a group can read")
    check_equal(named(key, 0o640), [], "a file that only root's group can read")
    check_equal(named(key, 0o400, OTHER_GROUP), [], "a private file")


@case(needs="muster")
def the_log_and_doctor_name_a_readable_identity_until_it_is_private(run: Run) -> None:
    agent = run.cluster().add("muster", data=True)
    Admin(agent)
    identity = identity_of(agent)
    os.chmod(run.directory, 0o755)
    os.chmod(agent.directory, 0o755)
    identity.chmod(0o644)
    agent.start()
    agent.wait_for_log(f"{identity} has a secret")
    check_equal(exposed_files(agent.cli("doctor").stdout), [str(identity)], "the note of doctor")
    check_equal(exposed_files(succeeds(agent, "reload").stderr), [str(identity)], "the warning of a reload")
    identity.chmod(0o400)
    check_equal(exposed_files(agent.cli("doctor").stdout), [], "the note after the remedy")
