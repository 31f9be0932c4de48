// Makes the C++ library's calls for client_probe.py: client_probe SOCKET PATIENCE_MS
//
// Each line of input names a call and has its arguments. Each line of output starts with "ok" or
// "error" and has the results. All fields are in hexadecimal, and each is followed by a comma.
#include <muster/client.h>

#include <iomanip>
#include <iostream>
#include <sstream>

using namespace muster::client;
using Fields = std::vector<std::string>;

namespace {

Fields decode(const std::string& line) {
    Fields fields;
    std::istringstream input(line);
    for (std::string hex; std::getline(input, hex, ',');) {
        std::string& field = fields.emplace_back();
        for (std::size_t i = 0; i < hex.size(); i += 2)
            field += static_cast<char>(std::stoi(hex.substr(i, 2), nullptr, 16));
    }
    return fields;
}

void print(const Fields& fields) {
    for (const std::string& field : fields) {
        for (const char byte : field)
            std::cout << std::hex << std::setw(2) << std::setfill('0') << (byte & 0xff);
        std::cout << ',';
    }
    std::cout << '\n' << std::flush;
}

Duration milliseconds(const std::string& text) {
    return std::chrono::milliseconds(std::stoi(text));
}

// Sorts the fields from `first` on into KEY=VALUE pairs and plain names.
void split(const Fields& call, std::size_t first, std::map<std::string, std::string>& pairs,
           Fields& names) {
    for (std::size_t i = first; i < call.size(); ++i)
        if (const std::size_t equals = call[i].find('='); equals != std::string::npos)
            pairs[call[i].substr(0, equals)] = call[i].substr(equals + 1);
        else
            names.push_back(call[i]);
}

Fields query(Agent& agent, const Fields& call) {
    QueryOptions options;
    options.timeout = milliseconds(call[3]);
    split(call, 4, options.tags, options.members);
    const QueryResult result = agent.query(call[1], call[2], options);
    Fields reply{"ok"};
    for (const auto& [member, payload] : result.responses)
        reply.insert(reply.end(), {member, "response", payload});
    for (const QueryResult::Unanswered& each : result.unanswered)
        reply.insert(reply.end(), {each.member, each.outcome, each.detail});
    return reply;
}

struct Probe {
    Fields run(const Fields& call) {
        const std::string& name = call[0];
        if (name == "query")
            return query(agent, call);
        if (name == "next") {
            const std::optional<IncomingQuery> next = responder.value().next(milliseconds(call[1]));
            if (!next)
                return {"ok"};
            const Duration deadline = next->deadline.time_since_epoch();
            return {"ok",         std::to_string(next->id),        next->name, next->payload,
                    next->source, std::to_string(deadline.count())};
        }
        if (name == "respond") {
            IncomingQuery answered;
            answered.id = std::stoull(call[1]);
            return {"ok", responder.value().respond(answered, call[2]) ? "true" : "false"};
        }
        if (name == "trouble")
            return {"ok", responder.value().trouble()};
        if (name == "set_tags") {
            std::map<std::string, std::string> tags;
            Fields removed;
            split(call, 1, tags, removed);
            agent.set_tags(tags, removed);
        } else if (name == "remove_tags") {
            agent.remove_tags({call.begin() + 1, call.end()});
        } else if (name == "send_event") {
            agent.send_event(call[1], call[2], call[3] == "True");
        } else if (name == "subscribe") {
            responder.emplace(call[1], options);
        } else if (name == "stop") {
            responder.value().stop();
        } else {
            throw std::invalid_argument("unknown call " + name);
        }
        return {"ok"};
    }

    Options options;
    Agent agent{options};
    std::optional<Responder> responder = {};
};

}  // namespace

int main(int argc, char** argv) {
    if (argc != 3)
        return 2;
    Probe probe{{argv[1], milliseconds(argv[2])}};
    for (std::string line; std::getline(std::cin, line);) {
        try {
            print(probe.run(decode(line)));
        } catch (const Error& error) {
            print({"error", error.what()});
        }
    }
}
