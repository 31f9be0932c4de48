#include "cli/render_hooks.h"

#include <chrono>

#include "agent/api/messages/shapes.h"
#include "agent/format/duration.h"
#include "agent/format/escape.h"
#include "agent/format/timestamp.h"
#include "cli/render.h"
#include "cli/table.h"

namespace muster::cli {

namespace {

using api::DeadLetterInfo;
using api::HookInfo;
using format::JsonEncoder;
using format::printable;

// A table's last column is not longer than this, in bytes.
constexpr std::size_t most_of_a_line = 100;

std::string time_text(std::uint64_t ms) {
    return format::duration_to_string(std::chrono::milliseconds(ms));
}

// A word as a shell would be given it, so that one with spaces is seen to be one.
std::string word(const Bytes& bytes) {
    const std::string text = printable(bytes);
    const bool is_plain = !text.empty() && text.find_first_of(" '\"") == std::string::npos;
    return is_plain ? text : "'" + text + "'";
}

std::string command(const HookInfo& hook) {
    if (hook.shell && !hook.run.empty())
        return printable(hook.run.back());
    std::string text;
    for (const Bytes& each : hook.run)
        text += (text.empty() ? "" : " ") + word(each);
    return text;
}

std::string state(const HookInfo& hook) {
    if (hook.breaker == "open")
        return "paused, for " + time_text(hook.opens_in_ms);
    return hook.breaker == "half-open" ? "trying again" : "ready";
}

std::string last_line(const Bytes& output) {
    const std::size_t end = output.find_last_not_of(" \t\r\n");
    if (end == Bytes::npos)
        return {};
    const std::size_t before = output.find_last_of('\n', end);
    const std::size_t start = before == Bytes::npos ? 0 : before + 1;
    std::size_t cut = std::min(end + 1, start + most_of_a_line);
    // Not within a character.
    while (cut <= end && cut > start && (static_cast<unsigned char>(output[cut]) & 0xC0U) == 0x80U)
        --cut;
    return printable(output.substr(start, cut - start)) + (cut <= end ? "..." : "");
}

void text_or_nil(JsonEncoder& json, std::string_view key, const Bytes& text) {
    json.key(key);
    if (text.empty())
        json.nil();
    else
        json.text(text);
}

void number_or_nil(JsonEncoder& json, std::string_view key, bool is_known, std::uint64_t number) {
    json.key(key);
    if (is_known)
        json.uint(number);
    else
        json.nil();
}

void numbers(JsonEncoder& json, std::string_view key, const std::vector<std::uint64_t>& all) {
    json.key(key);
    json.begin_list(all.size());
    for (const std::uint64_t each : all)
        json.uint(each);
    json.end_list();
}

}  // namespace

std::string hooks_text(const std::vector<HookInfo>& hooks) {
    if (hooks.empty())
        return "no hooks are configured\n";
    std::vector<Row> rows{{"NAME", "ON", "TIMEOUT", "RETRIES", "RUN"}};
    for (const HookInfo& hook : hooks)
        rows.push_back({printable(hook.name), printable(hook.on), time_text(hook.timeout_ms),
                        std::to_string(hook.retries), command(hook)});
    return render_table(rows);
}

std::string hooks_status_text(const std::vector<HookInfo>& hooks) {
    if (hooks.empty())
        return "no hooks are configured\n";
    std::vector<Row> rows{{"NAME", "STATE", "WAITING", "OLDEST", "RUNNING", "DONE", "FAILED",
                           "DEAD", "SKIPPED", "LOST", "LAST FAILURE"}};
    for (const HookInfo& hook : hooks) {
        rows.push_back({printable(hook.name), state(hook), std::to_string(hook.waiting),
                        hook.waiting == 0 ? "-" : time_text(hook.oldest_ms),
                        std::to_string(hook.running), std::to_string(hook.done),
                        std::to_string(hook.failed), std::to_string(hook.dead),
                        std::to_string(hook.skipped), std::to_string(hook.lost),
                        hook.last_why.empty() ? "none" : printable(hook.last_why)});
    }
    return render_table(rows);
}

std::string hooks_json(const std::vector<HookInfo>& hooks) {
    std::string text;
    for (const HookInfo& hook : hooks) {
        const bool has_failed = !hook.last_why.empty();
        text += api::object([&](JsonEncoder& json) {
            json.text_field("name", hook.name);
            json.text_field("on", hook.on);
            json.text_list_field("run", hook.run);
            json.boolean_field("shell", hook.shell);
            json.boolean_field("serf", hook.serf);
            json.uint_field("timeout_ms", hook.timeout_ms);
            json.uint_field("retries", hook.retries);
            json.uint_field("concurrency", hook.concurrency);
            json.uint_field("queue", hook.queue);
            json.uint_field("waiting", hook.waiting);
            json.uint_field("running", hook.running);
            json.uint_field("done", hook.done);
            json.uint_field("failed", hook.failed);
            json.uint_field("dead", hook.dead);
            json.uint_field("skipped", hook.skipped);
            json.uint_field("lost", hook.lost);
            json.text_field("breaker", hook.breaker);
            number_or_nil(json, "opens_in_ms", hook.breaker == "open", hook.opens_in_ms);
            number_or_nil(json, "oldest_ms", hook.waiting != 0, hook.oldest_ms);
            json.key("last_status");
            if (has_failed)
                json.integer(hook.last_status);
            else
                json.nil();
            text_or_nil(json, "last_why", hook.last_why);
        });
    }
    return text;
}

std::string letters_text(const std::vector<DeadLetterInfo>& letters) {
    if (letters.empty())
        return "nothing was given up\n";
    std::vector<Row> rows{
        {"HOOK", "SEQ", "EVENT", "SUBJECT", "GIVEN UP", "TRIES", "WHY", "OUTPUT"}};
    for (const DeadLetterInfo& letter : letters) {
        rows.push_back({printable(letter.hook), std::to_string(letter.seq), printable(letter.event),
                        letter.subject.empty() ? "-" : printable(letter.subject),
                        format::to_rfc3339(letter.at_ns), std::to_string(letter.attempts),
                        printable(letter.why), last_line(letter.output)});
        if (rows.back().back().empty())
            rows.back().back() = "-";
    }
    return render_table(rows);
}

std::string letters_json(const std::vector<DeadLetterInfo>& letters) {
    std::string text;
    for (const DeadLetterInfo& letter : letters) {
        text += api::object([&](JsonEncoder& json) {
            json.text_field("hook", letter.hook);
            json.uint_field("seq", letter.seq);
            json.text_field("event", letter.event);
            json.text_field("subject", letter.subject);
            json.text_field("time", format::to_rfc3339(letter.event_ns));
            json.uint_field("attempts", letter.attempts);
            json.integer_field("status", letter.status);
            json.text_field("why", letter.why);
            json.text_field("output", letter.output);
            json.text_field("at", format::to_rfc3339(letter.at_ns));
        });
    }
    return text;
}

std::string changed_letters_text(const Bytes& hook, bool drops,
                                 const api::ChangeLettersReply& changed) {
    std::string text = std::to_string(changed.count) + " of " + printable(hook) +
                       (drops ? " dropped\n" : " to be run again\n");
    if (changed.not_dead.empty())
        return text;
    text += "not given up:";
    for (const std::uint64_t seq : changed.not_dead)
        text += " " + std::to_string(seq);
    return text + (drops ? " (if it waited to be run, it does not any more)\n"
                         : " (see `muster hooks list --dead " + printable(hook) + "`)\n");
}

std::string changed_letters_json(const Bytes& hook, bool drops,
                                 const api::ChangeLettersReply& changed) {
    return api::object([&](JsonEncoder& json) {
        json.text_field("hook", hook);
        json.uint_field(drops ? "dropped" : "replayed", changed.count);
        numbers(json, "not_dead", changed.not_dead);
    });
}

std::string hook_test_text(const api::HookTestReply& test) {
    std::string text;
    for (std::size_t start = 0; start < test.output.size();) {
        const std::size_t end = std::min(test.output.find('\n', start), test.output.size());
        text += printable(BytesView(test.output).substr(start, end - start)) + "\n";
        start = end + 1;
    }
    return text;
}

std::string hook_test_json(const Bytes& hook, const api::HookTestReply& test) {
    return api::object([&](JsonEncoder& json) {
        json.text_field("hook", hook);
        json.boolean_field("ok", test.why.empty());
        json.integer_field("status", test.status);
        text_or_nil(json, "why", test.why);
        json.text_field("output", test.output);
    });
}

std::string reloaded_text(const api::ReloadReply& reloaded) {
    std::string text;
    if (reloaded.changed.empty())
        text += "nothing has changed that is in use\n";
    for (const Bytes& each : reloaded.changed)
        text += "in use: " + printable(each) + "\n";
    for (const Bytes& each : reloaded.needs_restart)
        text += "needs a restart: " + printable(each) + "\n";
    return text;
}

std::string reloaded_json(const api::ReloadReply& reloaded) {
    return api::object([&](JsonEncoder& json) {
        json.text_list_field("changed", reloaded.changed);
        json.text_list_field("needs_restart", reloaded.needs_restart);
    });
}

std::string configuration_text(const std::vector<api::ConfigEntry>& entries) {
    std::vector<Row> rows{{"KEY", "VALUE", "FROM"}};
    for (const api::ConfigEntry& entry : entries) {
        const std::string from = printable(entry.where);
        rows.push_back({printable(entry.key), entry.value.empty() ? "-" : printable(entry.value),
                        entry.source == "profile" ? "profile " + from
                        : from.empty()            ? printable(entry.source)
                                                  : from});
    }
    return render_table(rows);
}

std::string configuration_json(const std::vector<api::ConfigEntry>& entries) {
    std::string text;
    for (const api::ConfigEntry& entry : entries) {
        text += api::object([&](JsonEncoder& json) {
            json.text_field("key", entry.key);
            json.text_field("value", entry.value);
            json.text_field("source", entry.source);
            json.text_field("where", entry.where);
        });
    }
    return text;
}

}  // namespace muster::cli
