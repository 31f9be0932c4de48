// Works on this host's share of the ring, runs a job while this host leads, and follows a setting.
//
//     node worker.mjs QUEUE...
//
// The job needs a cluster with voters. Change the setting with `muster kv put queue/rate 5`.
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import http from "node:http";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

const socketPath = process.env.SOCKET || "/run/muster/muster.sock";
const log = (...words) => console.log(new Date().toISOString(), ...words);

// Reads `path`, or runs a command if there are `fields`. Returns the reply and its HTTP status.
async function send(path, fields, timeout = 5000) {
    const method = fields ? "POST" : "GET";
    const request = http.request({ socketPath, method, path, signal: AbortSignal.timeout(timeout) });
    const [response] = await once(request.end(JSON.stringify(fields)), "response");
    return { ...(await json(response)), status: response.statusCode };
}

// Passes each new answer to `use`, and null when the agent stops answering.
async function follow(path, use) {
    for (let index = 0; ; ) {
        const reply = await send(`${path}&index=${index}&wait=10s`, undefined, 12_000).catch(() => null);
        const next = reply?.status === 200 ? reply.index : 0;
        if (next !== index) use(next ? reply : null);
        index = next;
        if (!next) await sleep(1000);
    }
}

// Waits to lead, and then repeats `step` until the lease is lost. A step must take under 100 ms.
async function lead(Name, step) {
    const holder = { Name, ID: String(randomBytes(8).readBigUInt64LE()) };
    let reply, end, renewing;
    let isLeading = true;
    async function hold(fields) {
        const sent = performance.now(); // The lease counts from here, so a slow reply is safe.
        reply = await send("/v1/commands/leader-hold", { ...holder, ...fields });
        if (reply.status === 200) end = sent + reply.LeaseMs;
        return reply.status === 200;
    }
    async function renew({ Term, FullMs }) {
        while (isLeading && (await hold({ Term }).catch(() => false))) await sleep(FullMs / 8);
        isLeading = false;
    }
    try {
        while (!(await hold({ Wants: true }))) if (!reply.NotLeader && !reply.Held) throw new Error(reply.Error);
        const term = reply.Term;
        renewing = renew(reply);
        while (isLeading && performance.now() + 100 < end) await step(term);
    } finally {
        isLeading = false;
        await send("/v1/commands/leader-release", holder);
        await renewing;
    }
}

// Send `term` with every write, as a fencing token.
async function compact(term) {
    log("compacting in term", term);
    await sleep(50);
}

const { node } = await send("/v1/info");
for (const queue of process.argv.slice(2)) {
    let wasMine = false;
    follow(`/v1/ring/owners?key=${encodeURIComponent(queue)}`, (reply) => {
        const isMine = reply?.owners[0] === node;
        if (isMine !== wasMine) log(isMine ? "starting" : "stopping", queue);
        wasMine = isMine;
    });
}
follow("/v1/kv?prefix=queue/", (reply) => {
    if (reply) log("rate", reply.entries.find(({ key }) => key === "queue/rate")?.value ?? "unset");
});
for (;;) {
    await lead("compact", compact).catch((error) => sleep(1000, log("cannot lead:", error.message)));
}
