#include "agent/features/hooks/user/messages.h"

#include <limits>
#include <utility>

#include "swim/wire/digest.h"
#include "swim/wire/msgpack.h"

namespace muster::hooks {

namespace {

constexpr std::uint64_t runner_protocol = 1;
constexpr std::size_t max_key_size = 256;
constexpr std::size_t max_variables = 1024;
constexpr std::uint64_t max_exit_status = 255;

// Reads the fields of one message in order. After a failure, the fields are empty or zero.
class FieldReader {
public:
    explicit FieldReader(BytesView message) : size_(message.size()), in_(message, scratch_) {}

    std::uint64_t number(std::uint64_t max = std::numeric_limits<std::uint64_t>::max()) {
        std::uint64_t value = 0;
        return in_.read_uint(value, max) ? value : 0;
    }
    unsigned attempt() {
        return static_cast<unsigned>(number(std::numeric_limits<unsigned>::max()));
    }
    bool flag() { return number(1) == 1; }
    Bytes text() {
        BytesView value;
        return in_.read_string(value) ? Bytes(value) : Bytes();
    }
    bool failed() const { return in_.failed(); }
    bool is_complete() const { return !failed() && in_.consumed() == size_; }

private:
    std::size_t size_;
    swim::Scratch scratch_;
    swim::MsgpackReader in_;
};

void write_texts(const std::vector<std::string>& texts, Bytes& out) {
    swim::write_uint(texts.size(), out);
    for (const std::string& text : texts)
        swim::write_string(text, out);
}

RunReport read_run_report(FieldReader& in) {
    return {.id = in.number(),
            .status = static_cast<int>(in.number(max_exit_status)),
            .timed_out = in.flag(),
            .error = in.text(),
            .output = in.text()};
}

}  // namespace

Bytes command_digest(const Spec& spec) {
    Bytes fields;
    write_texts({spec.user, spec.directory, std::to_string(spec.timeout.count())}, fields);
    write_texts(spec.arguments, fields);
    for (const auto& [name, value] : spec.environment)
        write_texts({name, value}, fields);
    return swim::sha256({fields});
}

Bytes encode(const Greeting& greeting) {
    Bytes out;
    swim::write_uint(runner_protocol, out);
    swim::write_string(greeting.config_file, out);
    swim::write_uint(greeting.hooks.size(), out);
    for (const auto& [name, hook] : greeting.hooks) {
        swim::write_string(name, out);
        swim::write_string(hook.digest, out);
        swim::write_string(hook.refusal, out);
    }
    return out;
}

std::optional<Greeting> decode_greeting(BytesView message) {
    FieldReader in(message);
    if (in.number() != runner_protocol)
        return std::nullopt;
    Greeting greeting{.config_file = in.text(), .hooks = {}};
    for (std::uint64_t left = in.number(); left > 0 && !in.failed(); --left) {
        const std::string name = in.text();
        greeting.hooks[name] = {.digest = in.text(), .refusal = in.text()};
    }
    return in.is_complete() ? std::optional(std::move(greeting)) : std::nullopt;
}

Bytes encode(const RunRequest& request) {
    Bytes out;
    swim::write_uint(request.id, out);
    swim::write_string(request.hook, out);
    swim::write_string(request.key, out);
    swim::write_uint(request.attempt, out);
    swim::write_uint(static_cast<std::uint64_t>(request.timeout.count()), out);
    swim::write_uint(request.output_limit, out);
    write_texts(request.invocation.environment, out);
    swim::write_string(request.invocation.input, out);
    swim::write_uint(request.invocation.fd3_input ? 1 : 0, out);
    if (request.invocation.fd3_input)
        swim::write_string(*request.invocation.fd3_input, out);
    return out;
}

std::optional<RunRequest> decode_run_request(BytesView message) {
    FieldReader in(message);
    RunRequest request{.id = in.number(),
                       .hook = in.text(),
                       .key = in.text(),
                       .attempt = in.attempt(),
                       .timeout = Duration(in.number(max_timeout.count())),
                       .output_limit = in.number(max_reported_output)};
    for (std::uint64_t left = in.number(max_variables); left > 0; --left)
        request.invocation.environment.push_back(in.text());
    request.invocation.input = in.text();
    if (in.flag())
        request.invocation.fd3_input = in.text();
    if (!in.is_complete() || request.key.size() > max_key_size)
        return std::nullopt;
    return request;
}

Bytes encode(const RunReport& report) {
    Bytes out;
    swim::write_uint(report.id, out);
    swim::write_uint(static_cast<std::uint64_t>(report.status), out);
    swim::write_uint(report.timed_out ? 1 : 0, out);
    swim::write_string(report.error, out);
    swim::write_string(report.output, out);
    return out;
}

std::optional<RunReport> decode_run_report(BytesView message) {
    FieldReader in(message);
    RunReport report = read_run_report(in);
    return in.is_complete() ? std::optional(std::move(report)) : std::nullopt;
}

Bytes encode(const std::vector<StoredResult>& results) {
    Bytes out;
    for (const StoredResult& result : results) {
        swim::write_string(result.key, out);
        swim::write_uint(result.attempt, out);
        out += encode(result.report);
    }
    return out;
}

std::vector<StoredResult> decode_stored_results(BytesView bytes) {
    std::vector<StoredResult> results;
    for (FieldReader in(bytes);;) {
        StoredResult next{.key = in.text(), .attempt = in.attempt(), .report = read_run_report(in)};
        if (in.failed())
            return results;
        results.push_back(std::move(next));
    }
}

}  // namespace muster::hooks
