// JSDoc types for the agent's responses. openapi.yaml has the full schemas. Browsers never load this file.
//
// A key with the suffix `_base64` is present only if the text beside it is not valid UTF-8.

/** @typedef {Record<string, string>} Tags */

/**
 * @typedef {object} Member
 * @property {string} name
 * @property {string} [name_base64]
 * @property {string} addr
 * @property {number} port
 * @property {string} status
 * @property {Tags} tags
 * @property {?string} since
 * @property {boolean} drained
 * @property {?object} held_out
 */

/**
 * An entry of the history. Only the keys that the timeline reads are listed.
 * @typedef {object} Change
 * @property {number} seq
 * @property {string} time
 * @property {string} event
 * @property {string} [member]
 * @property {string} [member_base64]
 * @property {string} [addr]
 * @property {number} [port]
 * @property {string} [from] The member's status before a member event.
 * @property {string} [to] Its status afterwards.
 * @property {{kind: string}} [cause]
 * @property {?string} [reason]
 * @property {boolean} [drained]
 * @property {Tags} [tags]
 * @property {Tags} [tags_before]
 */

/**
 * @typedef {object} Instance
 * @property {string} service
 * @property {string} id
 * @property {string} member
 * @property {string} addr
 * @property {number} port
 * @property {boolean} healthy
 * @property {?string} reason
 * @property {boolean} suspect
 * @property {boolean} extra
 * @property {boolean} [drained] The instance itself is drained. Its `reason` is then "down".
 * @property {?string[]} instance_tags
 * @property {?Object<string, string>} meta
 */

/**
 * @typedef {object} Lock
 * @property {string} name
 * @property {number} limit
 * @property {{member: string, slot: number, token: string, ttl_ms: number, kept: boolean, age_ms: ?number, revoked: boolean}[]} holders
 * @property {{member: string}[]} waiters In the order in which they get the lock.
 */

/**
 * @typedef {object} Job
 * @property {string} id
 * @property {?string} name Null if the leader knows only the name's hash.
 * @property {?string} member The member that claimed the last period, or null if it is unknown.
 * @property {string} start
 * @property {string} end
 */

export {};
