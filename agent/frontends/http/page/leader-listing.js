// A list that only the leader has, such as the locks or the jobs.
import {ask, pause, pause_until_reconnect, seen} from "./agent.js";
import {state} from "./state.js";
import {shown} from "./words.js";

// The agent forwards each request to the leader, so the page polls slowly.
const poll_interval_ms = 5000;

/** @template Entry */
export class LeaderListing {
    #name;
    #title;
    /** @type {?Entry[]} */
    #entries = null;
    #error = "";

    /** @param {string} name The last part of the route, which is also the key of the list in its reply. */
    constructor(name) {
        this.#name = name;
        this.#title = name[0].toUpperCase() + name.slice(1);
    }

    /**
     * Polls the list while the page is visible and live, and the cluster has an elected leader.
     * @param {() => void} on_change
     */
    async follow(on_change) {
        for (;;) {
            await seen();
            if (this.#unavailable_reason()) {
                this.#entries = null;
                this.#error = "";
                await pause(250);
                continue;
            }
            try {
                const reply = await ask(`v1/${this.#name}`);
                this.#entries = reply[this.#name];
                // The reply has a reason if the leader's version does not support the list.
                this.#error = reply.reason ?? "";
            } catch (failure) {
                this.#entries = null;
                this.#error = /** @type {Error} */ (failure).message;
            }
            on_change();
            await pause_until_reconnect(poll_interval_ms);
        }
    }

    /** @returns {Entry[]} */
    entries() {
        return this.#unavailable_reason() ? [] : (this.#entries ?? []);
    }

    /**
     * Returns why entries() is empty.
     * @param {string} none The text for a list that the leader reports as empty.
     * @returns {string}
     */
    empty_text(none) {
        if (this.#unavailable_reason())
            return this.#unavailable_reason();
        if (this.#error)
            return `Cannot list the ${this.#name}: ${shown(this.#error)}`;
        return this.#entries ? none : "Waiting for the leader.";
    }

    /**
     * Returns why the list cannot be requested now, or an empty string if it can.
     * @returns {string}
     */
    #unavailable_reason() {
        if (state.past)
            return `${this.#title} are shown only in the live view.`;
        if (!state.leader)
            return "Waiting for the agent.";
        if (state.leader.mode !== "quorum")
            return `${this.#title} need voters, and this agent knows of none.`;
        return state.leader.leader === null ? `${this.#title} cannot be listed while there is no leader.` : "";
    }
}
