#include "agent/core/cluster/wire/records.h"

namespace muster::cluster {

Error record_error(const char* name, const swim::FieldError& error, const swim::MsgpackReader& in) {
    return Error{std::string(name) + " message" + (error.path.empty() ? "" : ", field ") +
                 error.path + ": " + (error.reason.empty() ? in.reason() : error.reason)};
}

Error type_error(const char* name, BytesView message) {
    return Error{std::string(name) + " message: expected its type byte, found " +
                 (message.empty() ? "nothing" : std::to_string(octet(message.front())))};
}

}  // namespace muster::cluster
