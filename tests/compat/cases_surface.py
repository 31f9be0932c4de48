"""Checks that every item of the released public surface still exists and has the same type. Additions are allowed."""
from harness.cases import case
from harness.waiting import check
from surface.areas import collect
from surface.items import RELEASES, incompatibilities, read_released


def check_area(run, area):
    released = {release: read_released(release, area) for release in RELEASES}
    check(any(released.values()), f"no release has a record of {area}")
    current = collect(area, run)
    found = [f"{release}: {line}" for release, items in released.items() for line in incompatibilities(items, current)]
    check(not found, f"{len(found)} items of released/*/{area}.txt are incompatible:\n    " + "\n    ".join(found))


# The runner starts the cases with the largest budget first, so the slow cases overlap.

@case(budget=240)
def public_surface_cli_exit_codes_and_json_fields(run):
    check_area(run, "cli")


@case(budget=120)
def public_surface_rpc_commands_and_fields(run):
    check_area(run, "rpc")


@case(budget=120)
def public_surface_http_routes_and_metrics(run):
    check_area(run, "http")


@case(budget=120)
def public_surface_hook_variables_and_input(run):
    check_area(run, "hooks")


@case(budget=120)
def public_surface_locks_and_jobs(run):
    check_area(run, "locks")


@case(budget=120)
def public_surface_services_and_dns(run):
    check_area(run, "services")


@case(budget=120)
def public_surface_member_data_descriptions_and_http_commands(run):
    check_area(run, "documents")


@case(budget=120)
def public_surface_consul_api_and_registrations(run):
    check_area(run, "consul")


@case(budget=120)
def public_surface_invitations_eviction_and_backups(run):
    check_area(run, "hosts")


@case(budget=120)
def public_surface_commands_on_other_members(run):
    check_area(run, "remote")


@case(budget=120)
def public_surface_shared_settings(run):
    check_area(run, "settings")


@case(budget=120)
def public_surface_http_on_the_socket_owners_addresses_and_leases(run):
    check_area(run, "applications")


@case(budget=120)
def public_surface_hooks_and_watches_without_voters(run):
    check_area(run, "leader_hooks")


@case()
def public_surface_overtaken_dead_letters(run):
    check_area(run, "dead_letters")


@case()
def public_surface_commands_and_flags(run):
    check_area(run, "flags")


@case()
def public_surface_configuration_keys_and_variables(run):
    check_area(run, "config")


@case()
def public_surface_daemon_exit_codes_and_json_fields(run):
    check_area(run, "daemon")


@case()
def public_surface_client_libraries(run):
    check_area(run, "clients")
