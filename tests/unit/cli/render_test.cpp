// The pure parts of `muster render`.
#include <catch2/catch.hpp>
#include <cstdint>
#include <set>
#include <utility>

#include "cli/commands/render/published.h"
#include "cli/commands/render/render_guard.h"
#include "cli/commands/render/template_data.h"

namespace muster::cli::render_test {

using namespace std::chrono_literals;
using Members = std::vector<api::MemberInfo>;
using Change = RenderGuard::Change;

Members three_members() {
    const auto at = [](const char* address) { return *Endpoint::parse(address, 7946); };
    return {{.name = "a",
             .endpoint = at("10.0.0.1"),
             .status = api::MemberStatus::Alive,
             .tags = {{"role", "lb"}, {"k8s.zone", "z"}, {"muster", "1"}},
             .self = true},
            {.name = "b",
             .endpoint = at("[fd00::2]:7946"),
             .status = api::MemberStatus::Alive,
             .tags = {{"svc.web", "80/up"}}},
            {.name = "c",
             .endpoint = at("10.0.0.3"),
             .status = api::MemberStatus::Alive,
             .tags = {{"svc.web", "81/down"}}}};
}

// Returns the instances in the members' tags, as if all members were alive.
api::ServicesReply services_of(const Members& members) {
    api::ServicesReply reply;
    for (const api::MemberInfo& member : members) {
        const Bytes tags = *cluster::encode_tags(member.tags);
        for (const services::Instance& each :
             services::instances_of({member.name, member.endpoint, tags})) {
            reply.instances.emplace_back(api::InstanceInfo::of(each)).tags = *each.tags;
        }
    }
    return reply;
}

// Returns the output or the error.
std::string rendered(const std::string& source, const Members& members = three_members(),
                     const ViewFilter& filter = {}, Escaping escaping = Escaping::Percent) {
    const Result<Template> compiled = Template::compile(source);
    const Result<std::string> text =
        compiled ? compiled->render(*make_cluster_view(members, services_of(members), "b", filter),
                                    escaping)
                 : compiled.error();
    return text ? *text : text.error().text;
}

TEST_CASE("Template: shows this member, the leader, the members, their tags and the services") {
    CHECK(rendered("{{self.name}} {{leader.addr}} {{self.tags.k8s.zone}}") == "a fd00::2 z");
    CHECK(rendered(
              "{{#members}}{{name}}{{#is_leader}}*{{/is_leader}}{{^last}},{{/last}}{{/members}}") ==
          "a,b*,c");
    CHECK(rendered("{{#members}}{{#tags}}{{key}}={{value}};{{/tags}}{{/members}}") ==
          "k8s.zone=z;role=lb;");
    CHECK(
        rendered(
            "{{#services.web}}{{host}}:{{port}}{{^healthy}} down{{/healthy}};{{/services.web}}") ==
        "[fd00::2]:80;10.0.0.3:81 down;");
    CHECK(rendered("{{#services}}{{service}}@{{member}} "
                   "{{/services}}{{^services.db}}none{{/services.db}}") == "web@b web@c none");
    CHECK(rendered("{{leader.name}}{{^leader}}none{{/leader}}", {three_members()[0]}) == "none");
}

TEST_CASE("Template: a missing tag is not taken from an enclosing section") {
    CHECK(rendered("{{#self}}{{#members}}[{{tags.role}}]{{/members}}{{/self}}") == "[lb][][]");
}

TEST_CASE("Template: a line that holds only a section tag or a comment disappears") {
    CHECK(rendered("{{! a\nb }}\n{{#members}}\n  {{#is_self}}\n\n{{name}}\n  "
                   "{{/is_self}}\n{{/members}}\nend") == "\na\nend");
    CHECK(rendered("{{=<% %>=}}\r\n<%^self%>\r\n<%/self%>\r\n{{<%self.name%>}}\r\n") ==
          "{{a}}\r\n");
}

TEST_CASE("Template: a mistake is reported with its line, even in a section that is skipped") {
    for (const char* source :
         {"{{#members}}", "{{/members}}", "{{self.name", "{{#self}}{{/leader}}", "{{}}", "{{name}}",
          "{{self.nmae}}", "{{self.name.x}}", "{{{nope}}}", "{{^membres}}{{/membres}}",
          "{{members}}", "{{self.alive}}", "{{#services.db}}{{prot}}{{/services.db}}",
          "{{^members}}{{name}}{{/members}}", "{{self.tags.}}",
          "{{#services.web.port}}{{/services.web.port}}", "{{#self.tags.no}}{{x}}{{/self.tags.no}}",
          "{{>self}}", "{{leader}}"}) {
        CAPTURE(source);
        CHECK_THAT(rendered(std::string("\n") + source), Catch::StartsWith("line 2: "));
    }
}

TEST_CASE("Template: size, depth and output are limited") {
    const auto nested = [](int depth, std::string body) {
        while (depth-- > 0)
            body.insert(0, "{{#members}}").append("{{/members}}");
        return rendered(body);
    };
    CHECK_THAT(nested(0, std::string(Template::max_size + 1, 'x')), Catch::Contains("64 KiB"));
    CHECK_THAT(nested(33, ""), Catch::Contains("32 deep"));
    CHECK_THAT(nested(32, std::string(60000, 'x') + "\n"), Catch::Contains("64 MiB"));
    CHECK_THAT(nested(32, std::string(60000, 'x')), Catch::Contains("64 MiB"));
}

TEST_CASE("Template: no form of tag prints a name or a tag unescaped") {
    Members members = three_members();
    const Bytes text = "ü a\n\"'\\#{$%\xFF\u2028";
    members[0].name = text;
    members[0].tags = {{text, text}};
    for (const char* source :
         {"{{self.name}}", "{{{self.name}}}", "{{&self.name}}", "{{#self.name}}{{.}}{{/self.name}}",
          "{{#self.tags}}{{key}}{{/self.tags}}", "{{#self.tags}}{{value}}{{/self.tags}}"}) {
        CHECK(rendered(source, members) == "ü%20a%0A%22%27%5C%23%7B%24%25%FF%E2%80%A8");
    }
    members[0].name = "ü a\n\"'\xEF\xBF\xBF";
    CHECK(rendered("{{self.name}}", members, {}, Escaping::Json) == "ü a\\n\\\"\\u0027\\uffff");
}

TEST_CASE("Template: each mode keeps a value within its bounds") {
    Members members = three_members();
    members[0].tags = {{"a", "k (1),\"{{x}}\n\u2028b\r\n"}};
    const auto escaped = [&](Escaping mode) {
        return rendered("{{self.tags.a}}", members, {}, mode);
    };
    CHECK_THAT(escaped(Escaping::Percent), Catch::StartsWith("k%20%281%29,%22"));
    CHECK_THAT(escaped(Escaping::Item), Catch::StartsWith("k%20%281%29%2C%22"));
    CHECK(escaped(Escaping::OneLine) == "k (1),%22%7B%7Bx%7D%7D%0A%E2%80%A8b");
    CHECK(escaped(Escaping::None) == members[0].tags["a"]);
}

TEST_CASE("Template: ipv4_tags and ipv6_tags have only single addresses") {
    Members members = three_members();
    members[0].tags = {
        {"a", "10.9.0.1"}, {"b", "fd00::1"}, {"c", "0.0.0.0/0,10.9.0.1"}, {"d", "10.0.0.0/8"}};
    CHECK(rendered("{{#self.ipv4_tags}}{{key}}{{/self.ipv4_tags}} "
                   "{{self.ipv6_tags.b}}{{self.ipv4_tags.c}}",
                   members) == "a fd00::1");
}

TEST_CASE("ClusterView: without this member, `last` marks the last of the others") {
    Members members = three_members();
    std::swap(members[0].self, members[2].self);
    CHECK(rendered("{{#members}}{{name}}{{^last}},{{/last}}{{/members}} "
                   "{{#services}}{{member}}{{/services}}",
                   members, {.exclude_self = true}) == "a,b b");
}

TEST_CASE("template_fingerprint: changes only with what the template uses") {
    const TemplateUses uses =
        Template::compile("{{#members}}{{/members}}{{#services.web}}{{/services.web}}")->uses();
    Members members = three_members();
    const auto view = [&] { return *make_cluster_view(members, services_of(members), {}, {}); };
    const std::uint64_t before = template_fingerprint(view(), uses);
    members[1].tags["svc.db"] = "5432/up";
    CHECK(template_fingerprint(view(), uses) == before);
    CHECK(template_data(view(), uses, Escaping::Percent).get("services.db") == nullptr);

    std::set<std::uint64_t> seen{before};
    const auto is_new = [&] { return seen.insert(template_fingerprint(view(), uses)).second; };
    members[1].tags["svc.web"] = "80/down";
    CHECK(is_new());
    members[0].tags["role"] = "db";
    CHECK(is_new());
    members[1].status.text = "failed";
    CHECK(is_new());
}

TEST_CASE("Template: a byte order mark is skipped, and UTF-16 is rejected") {
    CHECK(rendered("\xEF\xBB\xBF{{! comment }}\n{{self.name}}") == "a");
    CHECK_THAT(rendered(std::string("\xFF\xFE{\0{\0", 6)), Catch::Contains("save it as UTF-8"));
}

TEST_CASE("ClusterView: filters select members and instances, but never this member") {
    const std::string source =
        "{{self.name}}:{{#members}}{{name}}{{/members}}:{{#services}}{{member}}{{/services}}";
    Members members = three_members();
    CHECK(rendered(source, members, {.members = {.name = "c"}}) == "a:c:c");
    CHECK(rendered(source, members, {.members = {.tags = {{"role", "l."}}}}) == "a:a:");
    members[1].suspect = true;
    const ViewFilter working{.members = {.status = "alive"}, .healthy = true};
    CHECK(rendered(source, members, working) == "a:abc:b");
    members[1].status.text = "failed";
    members[2].status.text = "left";
    CHECK(rendered("{{#members}}{{name}}{{/members}}", members) == "abc");
    CHECK(rendered("{{#members}}{{#alive}}{{name}}{{/alive}}{{/members}}", members) == "a");
    CHECK(rendered("{{#members}}{{name}}{{/members}}", members, working) == "a");
}

TEST_CASE("ClusterView: a reserve is healthy if the filter leaves no other instance") {
    const api::ServicesReply reply{.instances = {{.service = "web", .member = "b", .healthy = true},
                                                 {.service = "web",
                                                  .member = "c",
                                                  .reason = services::Health::HeldOut,
                                                  .reserve = true}}};
    const auto healthy_on = [&](const char* pattern) {
        const ViewFilter filter{.members = {.name = pattern}, .healthy = true};
        const ClusterView view = *make_cluster_view(three_members(), reply, {}, filter);
        REQUIRE(view.instances.size() == 1);
        return view.instances.front().member;
    };
    CHECK(healthy_on("b|c") == "b");
    CHECK(healthy_on("c") == "c");
}

TEST_CASE("with_doubted_alive: keeps only the failed members that the agent doubts") {
    Members members = three_members();
    members[1].status.text = members[2].status.text = "failed";
    members = with_doubted_alive(members, {.doubted = {"c"}});
    CHECK(members[1].status.text == "failed");
    CHECK(members[2].status.text == "alive");
}

struct GuardedFile {
    bool may_write(Change change = Change::Shrinks) {
        guard.note_members(now, members);
        const ClusterView view = *make_cluster_view(members, reply, {}, {});
        return guard.wait_reason(now, view, uses, change).empty();
    }

    RenderGuard guard;
    Members members = three_members();
    api::ServicesReply reply = services_of(members);
    TimePoint now;
    TemplateUses uses;
};

TEST_CASE("RenderGuard: waits for as long as a restarted agent expects a member's instances") {
    GuardedFile file;
    file.reply.incomplete = {"b"};
    file.reply.loading = true;
    CHECK_FALSE(file.may_write());
    file.now += 1h;
    CHECK_FALSE(file.may_write());
    file.reply.loading = false;
    CHECK(file.may_write());
}

TEST_CASE("RenderGuard: an agent that is alone shortens only a file that it has written") {
    GuardedFile file;
    file.members.resize(1);
    CHECK_FALSE(file.may_write());
    CHECK(file.may_write(Change::Other));
    CHECK(file.may_write());
}

TEST_CASE("RenderGuard: after a restart, waits a limited time for services and the leader") {
    GuardedFile file;
    if (GENERATE(true, false))
        file.uses.services = {"web", "db"};
    else
        file.uses.leader = true;
    CHECK(file.may_write(Change::Creates));
    file.members[0].status.text = "leaving";
    CHECK_FALSE(file.may_write());
    file.guard.reset();
    file.members[0].status.text = "alive";
    CHECK_FALSE(file.may_write());
    file.now += RenderGuard::settle_time;
    CHECK(file.may_write());
}

std::string rendered_with(const Published& published, const std::string& source) {
    const Template compiled = *Template::compile(source);
    ClusterView view = *make_cluster_view(three_members(), {}, {}, {});
    published.add_to(view);
    return *compiled.render(view, Escaping::Percent);
}

TEST_CASE("Published: keeps a member's keys while the agent lacks them, but not once deleted") {
    const std::string source = "{{#members}}[{{data.tags.k}}]{{/members}}";
    Published published;
    published.update({.members = {{.member = "b", .data = {{"tags.k", "x y"}}}}});
    published.update({.members = {{.member = "b", .stale = true}}});
    CHECK(rendered_with(published, source) == "[][x%20y][]");
    published.update({});
    CHECK(rendered_with(published, source) == "[][][]");
}

TEST_CASE("RenderGuard: missing data holds a file beyond 30 s only if no peer's data is known") {
    RenderGuard guard;
    const TimePoint start{};
    guard.note_members(start, three_members());
    ClusterView view = *make_cluster_view(three_members(), {}, {}, {});
    view.lacks_any_data = true;
    CHECK_FALSE(guard.wait_reason(start, view, {}, Change::Shrinks).empty());
    view.lacks_data_of = "b";
    CHECK_FALSE(guard.wait_reason(start + 1h, view, {}, Change::Shrinks).empty());
    view.data["c"] = {{"k", "v"}};
    CHECK_FALSE(guard.wait_reason(start + 29s, view, {}, Change::Shrinks).empty());
    CHECK(guard.wait_reason(start + 30s, view, {}, Change::Shrinks).empty());
}

}  // namespace muster::cli::render_test
