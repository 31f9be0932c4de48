"""The areas of the public surface. Each is recorded in released/COMMIT/AREA.txt."""
from harness.cases import Run

from . import (applications, cli, clients, config, consul, daemon, dead_letters, documents, flags, hooks, hosts,
               leader_hooks, locks, remote, rpc, services, settings, web)
from .items import Surface

AREAS = {"cli": cli.collect, "clients": clients.collect, "config": config.collect, "consul": consul.collect,
         "daemon": daemon.collect, "documents": documents.collect, "flags": flags.collect, "hooks": hooks.collect,
         "hosts": hosts.collect, "http": web.collect, "locks": locks.collect, "remote": remote.collect,
         "rpc": rpc.collect, "services": services.collect, "settings": settings.collect,
         "applications": applications.collect, "leader_hooks": leader_hooks.collect,
         "dead_letters": dead_letters.collect}


def collect(area: str, run: Run) -> dict[str, str]:
    surface = Surface()
    AREAS[area](run, surface)
    return surface.items()
