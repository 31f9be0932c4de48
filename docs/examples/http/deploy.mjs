// Sets this host's tag "version", announces it with an event and prints the members.
//
//     node deploy.mjs VERSION
import { once } from "node:events";
import http from "node:http";
import { text } from "node:stream/consumers";

async function call(command, fields = {}) {
    const request = http.request({
        socketPath: process.env.SOCKET || "/run/muster/muster.sock",
        method: "POST",
        path: `/v1/commands/${command}`,
        signal: AbortSignal.timeout(10_000),
    });
    const [response] = await once(request.end(JSON.stringify(fields)), "response");
    const body = await text(response);
    if (response.statusCode !== 200) throw new Error(`${command}: ${response.statusCode}: ${body}`);
    return JSON.parse(body);
}

const version = process.argv[2];
if (!version) throw new Error("usage: node deploy.mjs VERSION");
await call("tags", { Tags: { version } });
await call("event", { Name: "deployed", Payload: version });
for (const member of (await call("members")).Members) console.log(member.Name, member.Tags.version ?? "");
