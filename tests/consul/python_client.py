"""python_client.py WRITER READER TOKEN: follows an instance's life with Debian's Python client."""
import sys

import consul

writer, reader = consul.Consul(sys.argv[1], token=sys.argv[3]), consul.Consul(sys.argv[2])


def wait_for(count, **filters):
    index, entries = reader.health.service("orders", **filters)
    while len(entries) != count:
        index, entries = reader.health.service("orders", index=index, **filters)
    return entries


assert writer.agent.service.register("orders", "Orders_1", port=80, tags=["v1"], check=consul.Check.ttl("1h"))
assert list(writer.agent.services()) == ["Orders_1"]
wait_for(1)
wait_for(0, passing=True)
assert writer.agent.check.ttl_pass("service:Orders_1")
assert wait_for(1, passing=True, tag="v1")[0]["Service"]["Port"] == 80
assert reader.catalog.service("orders")[1][0]["ServiceID"] == "Orders_1"
assert reader.status.leader() and reader.kv.get("key")[1] is None
assert writer.agent.check.ttl_fail("service:Orders_1")
wait_for(0, passing=True)
assert writer.agent.service.deregister("Orders_1")
wait_for(0)
try:
    writer.kv.put("key", "value")
except consul.ConsulException as error:
    print(error)
