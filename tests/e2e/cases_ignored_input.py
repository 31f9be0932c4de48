"""Input that the agent ignores is reported."""
import json
from pathlib import Path

from harness.agents import BINARIES, run_in
from harness.cases import case
from harness.rpc import unix
from harness.waiting import check, check_equal


@case()
def validate_names_the_files_that_it_read(run):
    main, extra = Path(run.directory, "musterd.toml"), Path(run.directory, "conf.d/a.toml")
    extra.parent.mkdir(parents=True)
    for path in (main, extra, extra.with_suffix(".conf")):
        path.touch()
    done = run_in(None, BINARIES["musterd"], f"--config={main}", "--ephemeral", "--validate")
    check_equal((done.stdout, done.stderr), ("configuration is valid\n", f"read {main}\nread {extra}\n"), "the output")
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
