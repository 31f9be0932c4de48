"""Input that the agent ignores is reported."""
import json
import re
import shlex
from pathlib import Path

from harness.agents import BINARIES, ROOT, run_in
from harness.cases import case
from harness.recorder import hook
from harness.rpc import unix
from harness.waiting import check, check_equal


@case()
def validate_names_the_files_that_it_read(run):
    main, extra = Path(run.directory, "musterd.toml"), Path(run.directory, "conf.d/a.toml")
    extra.parent.mkdir(parents=True)
    for path in (main, extra, extra.with_suffix(".conf")):
        path.touch()
    done = run_in(None, BINARIES["musterd"], f"--config={main}", "--ephemeral", "--bind=::1", "--validate")
    warning, _, files = done.stderr.partition("\n")
    check(f"skipped {extra.with_suffix('.conf')}" in warning, done.stderr)
    check_equal((done.stdout, files), ("configuration is valid\n", f"read {main}\nread {extra}\n"), "the output")
    keyring = Path(run.directory, "keyring")
    keyring.touch(0o600)
    keyring.write_text('["AAECAwQFBgcICQoLDA0ODw=="]')
    check_equal(run_in(None, BINARIES["musterd"], f"--keyring={keyring}", "--ephemeral", "--validate").stderr,
                f"read {keyring}\nread no configuration file (see --config)\n", "the output without --config")


@case()
def an_unknown_field_of_a_json_request_is_logged(run):
    agent = run.cluster().add("muster").start()
    with unix(agent.socket)() as connection, connection.makefile("rw") as lines:
        for fields in ({"PayloadBase64": "YQ==", "Seq": 1}, {"payload": "not for the log"}):
            print(json.dumps({"Command": "event", "Name": "deploy", **fields}), file=lines, flush=True)
            check_equal(json.loads(lines.readline())["Error"], "", "the error")
    agent.wait_for_log("event: the unknown field 'payload' is ignored (did you mean 'Payload'?)")
    check_equal(agent.log().count("unknown field"), 1, "the number of warnings")
    check("not for the log" not in agent.log(), "the field's value was logged")


@case()
def a_join_of_a_subnet_fails_with_a_hint(run):
    done = run.cluster().add("muster").start().cli("join", "127.0.0.0/24")
    check(done.returncode == 1 and "a subnet is not a seed" in done.stdout + done.stderr, f"the result: {done}")


@case()
def removing_a_tag_that_is_not_set_warns_and_succeeds(run):
    agent = run.cluster().add("muster", tags={"role": "web", "zone": "a"}).start()
    for key, hint in (("role=web", "muster tags remove role)"), ("role,zone", "with spaces"), ("rol", "key 'rol'")):
        done = agent.cli("tags", "remove", key)
        check(done.returncode == 0 and hint in done.stderr, f"the result: {done}")
        check_equal(done.stdout, "tags unchanged: role=web,zone=a\n", "the output")
    done = agent.cli("tags", "remove", "role")
    check_equal((done.stdout, done.stderr), ("tags updated: zone=a\n", ""), "the output for a key that is set")


@case()
def the_hook_unit_reports_shell_syntax_in_its_environment_file(run):
    def log() -> str:
        done = run_in(None, "sh", Path(ROOT, "systemd/libexec/check-hook-env"), "h.env", cwd=run.directory)
        check_equal((done.returncode, done.stderr), (0, ""), "the outcome")
        return done.stdout

    file = Path(run.directory, "h.env")
    file.parent.mkdir(parents=True, exist_ok=True)
    check_equal(log(), "", "the log without a file")
    file.write_text("""# export ON=a # b\nON=user:build#7\r\nA="b # c"\nD='e # f'\nexported=1\n""")
    check_equal(log(), "", "the log for a correct file")
    for line, cause in (("export ON=secret", "export"), ("ON=secret # note", "comment"),
                        ('MORE="secret" # note', "comment"), ("\ufeffON=secret", "byte order mark")):
        file.write_bytes(f"{line}\n".encode())
        check(cause in log() and "secret" not in log(), f"the log for {line}: {log()}")


def validate_as_installed(change: str) -> str:
    """Returns the standard error of --validate after the shell command `change`. Each call has its own /etc."""
    install = """set -e; umask 022; mount -t tmpfs -o mode=755 tmpfs /etc
        echo muster:x:7946:7946::/:/bin/false >/etc/passwd
        printf 'muster:x:7946:\\nops:x:7947:muster\\n' >/etc/group
        mkdir -p /etc/muster/conf.d; cd /etc/muster; touch musterd.toml conf.d/a.toml"""
    script = f'{install}; {change}; exec "$0" --config musterd.toml --ephemeral --validate'
    done = run_in(None, "unshare", "-m", "sh", "-c", script, BINARIES["musterd"])
    check_equal((done.returncode, done.stdout), (0, "configuration is valid\n"), f"the outcome: {done.stderr}")
    return done.stderr


@case(needs="root")
def validate_warns_if_the_service_cannot_execute_a_program(run):
    program, for_user = "/etc/muster/bin/p", [" for the user muster"]
    provide = f'[[provide]]\nname = "web"\nport = 80\ncheck = "command"\nrun = ["{program}"]\n'
    tables = {"hook 'h'": hook("h", "user", run=[program]), "health check of 'web'": provide}
    for subject, table in tables.items():
        install = f"mkdir bin; touch bin/p; chmod 755 bin/p; printf %s {shlex.quote(table)} >musterd.toml"
        warning = f"{subject}: the program '{program}' is not executable"
        for change, expected in (("chmod 744 bin/p", for_user), ("chmod 700 bin", for_user), ("chmod 644 bin/p", [""]),
                                 ("chmod 750 bin/p; chgrp ops bin/p", []), (":", [])):
            found = re.findall(re.escape(warning) + "([^,\n]*)", validate_as_installed(f"{install}; {change}"))
            check_equal(found, expected, f"the warnings about {subject} after `{change}`")


@case(needs="root")
def validate_warns_if_the_service_cannot_read_a_file(run):
    keyring = """echo '["AAECAwQFBgcICQoLDA0ODw=="]' >keys; chmod 600 keys; echo 'keyring = "keys"' >musterd.toml"""

    def warnings(change: str) -> list:
        return re.findall(r"warning: .* cannot read (\S+) \(run `(.*)`\)", validate_as_installed(change))

    for change, name in (("chmod 600 musterd.toml", "/musterd.toml"), ("chmod 600 conf.d/*", "/conf.d/a.toml"),
                         ("chmod 700 conf.d", "/conf.d"), ("chmod 700 .", ""), (keyring, "/keys")):
        found = warnings(change)
        check_equal([path for path, _ in found], [f"/etc/muster{name}"], f"the warnings after `{change}`")
        check_equal(warnings(f"{change}; {found[0][1]}"), [], "the warnings after the remedy")
    for change in ("rm -r conf.d", "chmod 640 musterd.toml; chgrp ops musterd.toml",
                   "chmod 600 musterd.toml; : >/etc/passwd", "mkdir -m 700 ../own; cd ../own; touch musterd.toml"):
        check_equal(warnings(change), [], f"the warnings after `{change}`")


@case(needs="muster")
def a_reload_warns_about_a_misnamed_file_and_a_wildcard_in_a_filter(run):
    agent = run.cluster().add("muster", config="")
    agent.config = str(Path(run.directory, "musterd.toml"))
    config, misnamed = Path(agent.config), Path(run.directory, "muster.toml")
    config.touch()
    agent.start()
    for expression, has_file in ("web-*", True), ("web-.*", False):
        config.write_text(hook("page", "member-failed", shell=":", member=expression))
        misnamed.touch() if has_file else misnamed.unlink()
        done = agent.cli("reload")
        check_equal((done.returncode, f"skipped {misnamed}" in done.stderr, "web-.*" in done.stderr),
                    (0, has_file, has_file), f"the outcome: {done}")
        check_equal(f"skipped {misnamed}" in agent.cli("doctor").stdout, has_file, "the note of doctor")
