#include "agent/frontends/http/query_records.h"

#include <utility>

namespace muster::http {

std::optional<std::string> QueryRecords::add(std::string_view line) {
    const Result<api::Value> value = api::parse_json(line, {.values = line.size()});
    const auto header = value ? api::decode<api::ResponseHeader>(*value, "reply") : value.error();
    if (!header || header->to_error())
        return std::string(line);
    if (!std::exchange(has_started_, true)) {
        reply_.ltime =
            api::decode<api::LtimeReply>(*value, "reply").value_or(api::LtimeReply{}).ltime;
        return std::nullopt;
    }
    Result<api::QueryResponse> record = api::decode<api::QueryResponse>(*value, "record");
    std::string complete;
    if (!record) {
        format::JsonEncoder(complete).header({.error = record.error().text},
                                             /*body_follows=*/false);
        return complete;
    }
    if (record->type != "done") {
        bytes_ += line.size();
        if (bytes_ <= max_bytes)
            reply_.records.push_back(*std::move(record));
        else
            ++(record->type == "ack" ? lost_acks_ : lost_responses_);
        return std::nullopt;
    }
    record->acks = record->acks.value_or(0) - lost_acks_;
    record->responses = record->responses.value_or(0) - lost_responses_;
    record->lost = record->lost.value_or(0) + lost_acks_ + lost_responses_;
    reply_.records.push_back(*std::move(record));
    format::JsonEncoder(complete).header({}, /*body_follows=*/true);
    return complete + api::encode(reply_, format::Encoding::Json);
}

}  // namespace muster::http
