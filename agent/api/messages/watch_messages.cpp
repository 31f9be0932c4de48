#include "agent/api/messages/watch_messages.h"

#include "agent/api/messages/fields.h"
#include "agent/format/encoder.h"

namespace muster::api {

Result<WatchRequest> decode_watch(const Value& body) {
    Fields fields(body, "watch");
    WatchRequest request{.from = {}, .on = fields.text("On"), .limit = fields.natural("Limit")};
    if (fields.has("From"))
        request.from = fields.natural("From");
    return finish(fields, std::move(request));
}

void encode_body(const WatchRequest& request, std::string& out) {
    format::MsgpackEncoder encoder(out, /*extended=*/true);
    encoder.begin_map(request.from ? 3 : 2);
    if (request.from)
        encoder.uint_field("From", *request.from);
    encoder.uint_field("Limit", request.limit);
    encoder.text_field("On", request.on);
}

Result<hooks::EventSet> watch_interest(std::string_view on) {
    if (on.size() > max_on_size)
        return Error{"it has " + std::to_string(on.size()) + " bytes, at most " +
                     std::to_string(max_on_size) + " are possible (write all for every event)"};
    const std::vector<std::string> filters = hooks::EventSet::split(on.empty() ? "all" : on);
    for (const std::string& filter : filters) {
        if (filter == "query" || filter.starts_with("query:"))
            return Error{"'" + format::printable(filter) +
                         "' cannot be watched: queries are no part of the history (give the agent "
                         "a hook for them, which can also answer them: docs/hooks.md)"};
    }
    return hooks::EventSet::parse(filters);
}

Result<ReadWatch> read_watch(const Value& body) {
    Fields fields(body, "watch reply");
    return finish(fields, ReadWatch{.journal = fields.text("Journal"),
                                    .from = fields.natural("From"),
                                    .oldest = fields.natural("Oldest"),
                                    .newest = fields.natural("Newest")});
}

Result<ReadWatched> read_watched(const Value& body) {
    ReadWatched record;
    Fields fields(body, "watch record");
    if (const Value* const gap = body.find("Gap")) {
        Fields range(*gap, "watch record, Gap");
        record.gap = {.from = range.natural("From"), .to = range.natural("To")};
        return finish(range, std::move(record));
    }
    if (fields.has("Next")) {
        record.next = fields.natural("Next");
        record.done = fields.boolean("Done");
        return finish(fields, std::move(record));
    }
    const Value* const told = body.find("Change");
    if (told == nullptr)
        return Error{"watch record: it is neither a change, nor a gap, nor a number to go on with"};
    Result<history::ChangeRecord> change = read_change(*told, "watch record, Change");
    if (!change)
        return change.error();
    record.change = *std::move(change);
    return record;
}

}  // namespace muster::api
