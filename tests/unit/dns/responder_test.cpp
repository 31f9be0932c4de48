#include "agent/frontends/dns/responder.h"

#include <catch2/catch.hpp>
#include <set>

#include "agent/features/services/host_address.h"
#include "agent/features/services/spec.h"
#include "swim/base/hex.h"
#include "tests/unit/dns/messages.h"
#include "tests/unit/dns/sample_zone.h"

using namespace muster;
using namespace muster::dns;
using namespace muster::dns::test;
using Catch::Matchers::UnorderedEquals;

namespace {

using Records = std::vector<std::string>;

const std::string web = "web.service.muster.internal";
const Records soa{"muster.internal 0 SOA minimum 0"};

Endpoint at(std::string_view text) {
    return *Endpoint::parse(text, 80);
}

struct ResponderFixture {
    void add_instances(unsigned count) {
        for (unsigned i = 0; i < count; ++i) {
            instances.push_back(
                {"web", at("10.1." + std::to_string(i / 256) + "." + std::to_string(i % 256))});
        }
    }
    ParsedResponse send(const Bytes& query, Transport transport = Transport::Udp) {
        const Zone zone = sample_zone(instances, members, awaits_instances);
        const std::optional<Response> response =
            responder.respond(query, transport, joined ? &zone : nullptr);
        REQUIRE(response);
        size = response->message.size();
        const std::optional<ParsedResponse> parsed = parse_response(response->message);
        REQUIRE(parsed);
        CHECK(parsed->id == 0x1234);
        CHECK(parsed->truncated == response->truncated);
        return *parsed;
    }
    ParsedResponse ask(const std::string& name, Type type) { return send(make_query(name, type)); }
    // Returns the last word of each answer, sorted, or else the response code.
    std::string resolve(const std::string& prefix, Type type = Type::A) {
        const ParsedResponse response = ask(prefix + ".muster.internal", type);
        if (response.rcode != ns_r_noerror) {
            return std::map<int, std::string>{{ns_r_nxdomain, "NXDOMAIN"},
                                              {ns_r_servfail, "SERVFAIL"}}
                .at(response.rcode);
        }
        std::multiset<std::string> words;
        for (const std::string& answer : response.answers)
            words.insert(answer.substr(answer.rfind(' ') + 1));
        std::string text;
        for (const std::string& word : words)
            text.append(text.empty() ? "" : " ").append(word);
        return text;
    }

    Responder responder{dns::Config{.seed = 1}};
    std::vector<SampleInstance> instances;
    std::vector<services::SampleMember> members;
    bool awaits_instances = false;
    bool joined = true;
    std::size_t size = 0;  // of the last response
};

}  // namespace

TEST_CASE_METHOD(ResponderFixture, "Responder: A and AAAA list each healthy address once") {
    instances = {{"web", at("10.0.0.1:80")},
                 {"web", at("10.0.0.1:81")},
                 {"web", at("10.0.0.2").mapped()},
                 {"web", at("fd00::3")},
                 {.service = "web", .endpoint = at("10.0.0.4"), .healthy = false},
                 {"db", at("10.0.0.5")}};
    const ParsedResponse response = ask(web, Type::A);
    CHECK(response.rcode == ns_r_noerror);
    CHECK(response.authoritative);
    CHECK_THAT(response.answers,
               UnorderedEquals(Records{web + " 0 A 10.0.0.1", web + " 0 A 10.0.0.2"}));
    CHECK(ask(web, Type::Aaaa).answers == Records{web + " 0 AAAA fd00::3"});
}

TEST_CASE_METHOD(ResponderFixture, "Responder: SRV has ports, weights and resolvable targets") {
    instances = {{"web", at("10.0.0.171:80"), 5},
                 {"web", at("10.0.0.171:80"), 2},
                 {"web", at("10.0.0.171:81")},
                 {"web", at("[fd00::3]:82")}};
    const std::string name = GENERATE(as<std::string>(), web, "_web._tcp.service.muster.internal");
    const std::string v4 = "0a0000ab.addr.muster.internal";
    const std::string v6 = "fd000000000000000000000000000003.addr.muster.internal";
    const ParsedResponse response = ask(name, GENERATE(Type::Srv, Type::Any));
    CHECK_THAT(response.answers, UnorderedEquals(Records{name + " 0 SRV 1 1280 80 " + v4,
                                                         name + " 0 SRV 1 256 81 " + v4,
                                                         name + " 0 SRV 1 256 82 " + v6}));
    CHECK(response.additional == Records{v4 + " 0 A 10.0.0.171", v6 + " 0 AAAA fd00::3"});
    CHECK(ask(v4, Type::A).answers == Records{response.additional[0]});
    CHECK(ask(v6, Type::Aaaa).answers == Records{response.additional[1]});
}

TEST_CASE_METHOD(ResponderFixture, "Responder: omits suspects unless they are the majority") {
    add_instances(4);
    instances[0].suspect = instances[1].suspect = true;
    CHECK_THAT(ask(web, Type::A).answers,
               UnorderedEquals(Records{web + " 0 A 10.1.0.2", web + " 0 A 10.1.0.3"}));
    instances[2].suspect = true;
    CHECK(ask(web, Type::A).answers.size() == 4);
}

TEST_CASE_METHOD(ResponderFixture, "Responder: every instance comes first in some answer") {
    add_instances(4);
    const Type type = GENERATE(Type::A, Type::Srv);
    std::set<std::string> first;
    for (int i = 0; i < 50; ++i)
        first.insert(ask(web, type).answers.at(0));
    CHECK(first.size() == 4);
}

TEST_CASE_METHOD(ResponderFixture, "Responder: matches any case and repeats the client's") {
    add_instances(1);
    const std::string name = "wEb.SERVICE.Muster.inteRnal";
    const ParsedResponse response = ask(name, Type::A);
    CHECK(response.questions == Records{name});
    CHECK(response.answers == Records{name + " 0 A 10.1.0.0"});
    CHECK(ask("0A0000AB.ADDR.muster.internal", Type::A).answers.size() == 1);
}

TEST_CASE_METHOD(ResponderFixture, "Responder: negative answers carry a SOA with minimum 0") {
    instances = {{"web", at("10.0.0.1")},
                 {.service = "db", .endpoint = at("10.0.0.2"), .healthy = false}};
    const auto [prefix, type, rcode] = GENERATE(table<std::string, Type, int>({
        {"web.service.", Type::Aaaa, ns_r_noerror},
        {"web.service.", Type{ns_t_txt}, ns_r_noerror},
        {"web.service.", Type::Soa, ns_r_noerror},
        {"db.service.", Type::A, ns_r_noerror},
        {"db.service.", Type::Srv, ns_r_noerror},
        {"0a000001.addr.", Type::Aaaa, ns_r_noerror},
        {"", Type::A, ns_r_noerror},
        {"service.", Type::A, ns_r_noerror},
        {"_tcp.service.", Type::A, ns_r_noerror},
        {"addr.", Type::A, ns_r_noerror},
        {"cache.service.", Type::A, ns_r_nxdomain},
        {"x.web.service.", Type::A, ns_r_nxdomain},
        {"_web.service.", Type::Srv, ns_r_nxdomain},
        {"web._tcp.service.", Type::Srv, ns_r_nxdomain},
        {"_web._udp.service.", Type::Srv, ns_r_nxdomain},
        {"web\\.service.", Type::A, ns_r_nxdomain},
        {"web\\000.service.", Type::A, ns_r_nxdomain},
        {"web.", Type::A, ns_r_nxdomain},
        {"0a00001.addr.", Type::A, ns_r_nxdomain},
        {"0a0000.addr.", Type::A, ns_r_nxdomain},
        {"0a00000g.addr.", Type::A, ns_r_nxdomain},
        {"0a0000-1.addr.", Type::A, ns_r_nxdomain},
    }));
    CAPTURE(prefix, type);
    const ParsedResponse response = ask(prefix + "muster.internal", type);
    CHECK(response.rcode == rcode);
    CHECK(response.authoritative);
    CHECK(response.answers.empty());
    CHECK(response.authority == soa);
}

TEST_CASE_METHOD(ResponderFixture, "Responder: the domain itself has a SOA") {
    CHECK(ask("muster.internal", Type::Soa).answers == soa);
}

TEST_CASE_METHOD(ResponderFixture, "Responder: refuses other domains, classes and transfers") {
    add_instances(1);
    joined = GENERATE(true, false);
    Bytes chaos = make_query(web, Type::A);
    chaos.back() = ns_c_chaos;
    for (const Bytes& query :
         {make_query("example.org", Type::A), make_query(".", Type::A),
          make_query("internal", Type::A), make_query("xmuster.internal", Type::A),
          make_query("x\\006muster.internal", Type::A), make_query(web + ".example", Type::A),
          make_query("muster.internal", Type::Axfr), make_query("muster.internal", Type::Ixfr),
          chaos}) {
        const ParsedResponse response = send(query);
        CHECK(response.rcode == ns_r_refused);
        CHECK_FALSE(response.authoritative);
        CHECK(size == query.size());
    }
}

TEST_CASE_METHOD(ResponderFixture, "Responder: fails while the services are not known") {
    joined = false;
    const ParsedResponse response = ask(web, Type::A);
    CHECK(response.rcode == ns_r_servfail);
    CHECK(response.authority.empty());
}

TEST_CASE_METHOD(ResponderFixture, "Responder: drops responses and incomplete headers") {
    Bytes query = make_query(web, Type::A);
    CHECK_FALSE(responder.respond(query.substr(0, header_size - 1), Transport::Udp, nullptr));
    query[2] = '\x80';
    CHECK_FALSE(responder.respond(query, Transport::Udp, nullptr));
}

TEST_CASE_METHOD(ResponderFixture, "Responder: rejects malformed and unsupported queries") {
    Bytes query = make_query(web, Type::A, 1232);
    const Bytes opt = query.substr(query.size() - 11);
    SECTION("cut off anywhere") {
        for (std::size_t length = header_size; length < query.size(); ++length)
            CHECK(send(query.substr(0, length)).rcode == ns_r_formerr);
    }
    SECTION("not exactly one question") {
        query[5] = GENERATE('\0', '\2');
        CHECK(send(query).rcode == ns_r_formerr);
    }
    SECTION("a name that points to itself") {
        query.replace(header_size, 2, "\xC0\x0C");
        CHECK(send(query).rcode == ns_r_formerr);
    }
    SECTION("two OPT records") {
        query[11] = 2;
        CHECK(send(query + opt).rcode == ns_r_formerr);
    }
    SECTION("an update") {
        query[2] = ns_o_update << 3;
        CHECK(send(query).rcode == ns_r_notimpl);
    }
    SECTION("a later version of EDNS") {
        query[query.size() - 5] = 1;
        const ParsedResponse response = send(query);
        CHECK(response.rcode == 0);
        CHECK(response.additional == Records{"OPT " + std::to_string(1 << 24)});  // BADVERS
    }
}

TEST_CASE_METHOD(ResponderFixture, "Responder: fills the allowed size with whole records") {
    add_instances(5000);
    using Size = std::optional<std::uint16_t>;
    const auto [transport, udp_size, limit] = GENERATE(table<Transport, Size, std::size_t>({
        {Transport::Udp, Size(), 512},
        {Transport::LoopbackUdp, Size(), 512},
        {Transport::Udp, Size(100), 512},
        {Transport::Udp, Size(1000), 1000},
        {Transport::Udp, Size(65535), 1232},
        {Transport::LoopbackUdp, Size(65535), 8192},
        {Transport::Tcp, Size(512), 65535},
    }));
    const ParsedResponse response = send(make_query(web, Type::A, udp_size), transport);
    constexpr std::size_t record_size = 16;
    CHECK(response.truncated);
    CHECK(size <= limit);
    CHECK(size > limit - record_size);
    CHECK(response.additional.size() == (udp_size ? 1 : 0));
}

TEST_CASE_METHOD(ResponderFixture, "Responder: drops additional records without truncating") {
    add_instances(9);
    ParsedResponse response = ask(web, Type::Srv);
    CHECK_FALSE(response.truncated);
    CHECK(response.answers.size() == 9);
    CHECK(response.additional.size() == 1);

    instances.push_back({"web", at("10.2.0.1")});
    response = ask(web, Type::Srv);
    CHECK(response.truncated);
    CHECK(response.answers.size() == 9);
    CHECK(response.additional.empty());
}

TEST_CASE_METHOD(ResponderFixture, "Responder: names targets beyond the reach of a pointer") {
    add_instances(500);
    const ParsedResponse response = send(make_query(web, Type::Srv), Transport::Tcp);
    REQUIRE(response.additional.size() == 500);
    for (std::size_t i = 0; i < instances.size(); ++i) {
        CHECK(response.additional[i] == "0a01" + hex16(i).substr(12) +
                                            ".addr.muster.internal 0 A " +
                                            instances[i].endpoint.ip_text());
    }
}

TEST_CASE_METHOD(ResponderFixture, "Responder: the longest domain has room for every name") {
    const std::string label = std::string(49, 'a') + ".";
    const std::string domain = label + label + label + std::string(50, 'a');
    const std::string service(32, 's');
    responder = Responder({.domain = domain});
    instances = {{service, at("fd00::1")}};
    const Bytes query = make_query("_" + service + "._tcp.service." + domain, Type::Srv);
    CHECK(send(query, Transport::Tcp).additional.size() == 1);
}

TEST_CASE_METHOD(ResponderFixture, "Responder: a tag selects instances in both forms of the name") {
    const std::vector<Bytes> first{"Primary", "primary", "v1.2", "tcp", "a=b"};
    const std::vector<Bytes> second{"v1.2"};
    const std::vector<Bytes> third{"v1.2", "spare"};
    add_instances(3);
    instances[0].tags = first;
    instances[1].tags = second;
    instances[2].tags = third;
    instances[2].healthy = false;
    instances.push_back({"db", at("10.0.0.9")});
    CHECK(resolve("pRimary.web.service") == "10.1.0.0");
    CHECK(resolve("_web._primary.service", Type::Srv) == "0a010000.addr.muster.internal");
    CHECK(resolve("v1.2.web.service") == "10.1.0.0 10.1.0.1");
    CHECK(resolve("tcp.web.service") == "10.1.0.0");
    CHECK(resolve("_web._tcp.service") == "10.1.0.0 10.1.0.1");
    for (const char* name : {"spare.web.service", "2.web.service", "_primary.service"})
        CHECK(resolve(name).empty());
    for (const char* name : {"primary.db.service", "1.2.web.service", "a=b.web.service",
                             "_web._.service", "x._web._primary.service"}) {
        CHECK(resolve(name) == "NXDOMAIN");
    }
}

TEST_CASE_METHOD(ResponderFixture,
                 "Responder: the only instance with a tag stays while it is suspected") {
    const std::vector<Bytes> tags{"primary"};
    add_instances(3);
    instances[0].tags = tags;
    instances[0].suspect = true;
    CHECK(resolve("primary.web.service") == "10.1.0.0");
}

TEST_CASE_METHOD(ResponderFixture, "Responder: a member's name may have dots and capitals") {
    responder = Responder({.single_address = GENERATE(false, true)});
    members = {{"Web-1.example.org", at("10.0.0.1").mapped()}, {"n2", at("fd00::2")}};
    CHECK(resolve("web-1.example.org.node") == "10.0.0.1");
    CHECK(resolve("n2.node", Type::Aaaa) == "fd00::2");
    CHECK(resolve("n2.node", Type::Any) == "fd00::2");
    CHECK(resolve("n2.node", Type::Srv).empty());
    for (const char* name : {"n2.node", "example.org.node", "node"})
        CHECK(resolve(name).empty());
    for (const char* name : {"web-1.node", "2.node", "n2.service", "web-1\\.example.org.node"})
        CHECK(resolve(name) == "NXDOMAIN");
}

TEST_CASE_METHOD(ResponderFixture,
                 "Responder: the datacenter's label is optional and hides no name") {
    const std::string name = GENERATE("web", "dc1", "node", "service", "addr", "tcp");
    instances = {{name, at("10.0.0.1")}};
    members = {{name, at("10.0.0.2")}};
    CHECK(resolve(name + ".service") == "10.0.0.1");
    CHECK(resolve(name + ".service.DC1") == "10.0.0.1");
    CHECK(resolve("_" + name + "._tcp.service.dc1") == "10.0.0.1");
    CHECK(resolve(name + ".node.dc1") == "10.0.0.2");
    CHECK(resolve(name + ".service.dc2") == "NXDOMAIN");
    CHECK(resolve("dc1").empty());
}

TEST_CASE_METHOD(ResponderFixture,
                 "Responder: finds a service by the name that a Consul client gave it") {
    instances = {{"node-exporter", at("10.0.0.1")}};
    CHECK(resolve("node_exporter.service") == "10.0.0.1");
    CHECK(resolve("_node_exporter._tcp.service") == "10.0.0.1");
}

TEST_CASE_METHOD(ResponderFixture,
                 "Responder: a single address is chosen by its instances' weights") {
    responder = Responder({.single_address = true});
    instances = {{"web", at("10.0.0.1:80"), 4},
                 {"web", at("10.0.0.1:81"), 5},
                 {"web", at("10.0.0.2"), 1},
                 {"web", at("fd00::3"), 100}};
    std::map<std::string, int> counts;
    for (int i = 0; i < 1000; ++i)
        ++counts[resolve("web.service")];
    CHECK(counts["10.0.0.1"] + counts["10.0.0.2"] == 1000);
    CHECK(counts["10.0.0.2"] == Approx(100).margin(50));
    CHECK(resolve("web.service", Type::Aaaa) == "fd00::3");
    CHECK(ask(web, Type::Srv).answers.size() == 4);
}

TEST_CASE_METHOD(ResponderFixture, "Responder: the TTL applies only to positive answers") {
    responder = Responder({.ttl = max_ttl});
    add_instances(1);
    CHECK(ask(web, Type::A).answers == Records{web + " 3600 A 10.1.0.0"});
    CHECK(ask(web, Type::Aaaa).authority == soa);
    CHECK(ask("x." + web, Type::A).authority == soa);
}

TEST_CASE_METHOD(ResponderFixture,
                 "Responder: missing data fails only the names that may need it") {
    add_instances(1);
    instances[0].awaits_tags = true;
    CHECK(resolve("primary.web.service") == "SERVFAIL");
    CHECK(resolve("primary.db.service") == "NXDOMAIN");
    awaits_instances = true;
    CHECK(resolve("db.service") == "SERVFAIL");
    CHECK(resolve("web.service") == "10.1.0.0");
    CHECK(resolve("web.service", Type::Aaaa).empty());
    CHECK(resolve("n1.node") == "NXDOMAIN");
}

TEST_CASE_METHOD(ResponderFixture,
                 "Responder: never gives out the placeholder for a port or an address") {
    const services::Spec worker{.name = {"worker"}};
    const services::Spec named{
        .name = {"named"}, .port = 80, .address = services::unresolved_address()};
    members = {{"a", at("10.0.0.1"), {named.offer(/*up=*/true), worker.offer(/*up=*/true)}},
               {"b", at("10.0.0.2"), {worker.offer(/*up=*/false)}}};
    CHECK(resolve("worker.service") == "10.0.0.1");
    CHECK(resolve("worker.service", Type::Srv).empty());
    CHECK(resolve("named.service").empty());
    CHECK(resolve("named.service", Type::Srv).empty());
}
