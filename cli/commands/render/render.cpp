#include "cli/commands/render/render.h"

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <optional>
#include <utility>

#include "agent/frontends/api/protocol/kv.h"
#include "agent/frontends/api/protocol/leader.h"
#include "cli/commands/data.h"
#include "cli/commands/kv.h"
#include "cli/commands/members.h"
#include "cli/commands/render/published.h"
#include "cli/commands/render/render_guard.h"
#include "cli/commands/render/template_data.h"
#include "cli/commands/services/errors.h"
#include "cli/commands/services/output_watch.h"
#include "cli/member_patterns.h"
#include "swim/base/errno_text.h"

namespace muster::cli {

namespace {

Result<std::string> read_template_file(const std::string& path) {
    std::string source(Template::max_size + 1, '\0');  // the extra byte detects a longer file
    std::ifstream file(path, std::ios::binary);
    if (!file || file.read(source.data(), static_cast<std::streamsize>(source.size())).bad())
        return Error{"cannot read the template: " + errno_text(errno)};
    source.resize(static_cast<std::size_t>(file.gcount()));
    return source;
}

RenderGuard::Change change_to_file(const std::string& path, const std::string& content) {
    std::error_code missing;
    const std::uintmax_t size = std::filesystem::file_size(path, missing);
    if (missing || size == 0)
        return RenderGuard::Change::Creates;
    if (content.size() < size)
        return RenderGuard::Change::Shrinks;
    return file_has_content(path, content) ? RenderGuard::Change::None : RenderGuard::Change::Other;
}

// The request also waits for the join and for changes, so every template needs one. Without
// services it selects nothing, and has no name, because a missing service would wait for members'
// data.
api::ServicesRequest services_request_for(const TemplateUses& uses) {
    if (uses.services.empty())
        return {.tags = {{"muster-render", "none"}}};
    return {.name = *uses.services.begin(), .described = uses.descriptions};
}

// The feed reads the first service, or all of them. This adds the others that the template names.
Result<api::ServicesReply> read_used_services(InstanceFeed& feed, const TemplateUses& uses,
                                              Clock::duration max_wait) {
    Result<api::ServicesReply> all = feed.next(max_wait);
    if (!all || uses.services.empty() || uses.services.contains(""))
        return all;
    for (auto name = std::next(uses.services.begin()); name != uses.services.end(); ++name) {
        Result<api::ServicesReply> one =
            feed.call(commands::services, {.name = *name, .described = uses.descriptions});
        if (!one)
            return one;
        std::ranges::move(one->instances, std::back_inserter(all->instances));
        all->incomplete.append_range(one->incomplete);
    }
    return all;
}

Escaping escaping_named(std::string_view name) {
    using enum Escaping;
    constexpr std::pair<std::string_view, Escaping> modes[] = {
        {"item", Item}, {"line", OneLine}, {"json", Json}, {"none", None}};
    for (const auto& [each, escaping] : modes)
        if (name == each)
            return escaping;
    return Percent;
}

Result<api::DataReply> read_used_data(InstanceFeed& feed, const TemplateUses& uses, bool wait) {
    if (uses.data.empty())
        return api::DataReply();
    return api::read_data_pages(
        {.key = uses.data.size() == 1 ? *uses.data.begin() : "", .wait = wait},
        [&](const api::DataRequest& page) { return feed.call(commands::data, page); });
}

// An agent that is not ready returns an error, so that no key counts as absent.
Result<api::KvListReply> read_used_settings(InstanceFeed& feed, const TemplateUses& uses) {
    return uses.settings.empty() ? api::KvListReply() : feed.call(commands::kv_list);
}

struct AgentState {
    api::ServicesReply services;
    api::DataReply keys;
    api::LeaderReply leader;
    api::MembersReply members;
    api::KvListReply settings;
};

// If the view changes between the requests, it tries again a few times. A member could otherwise
// appear as failed although the agent doubts that.
Result<AgentState> read_state(InstanceFeed& feed, const TemplateUses& uses, bool waits_for_data,
                              Clock::duration max_wait) {
    for (int retries = 3;; --retries) {
        Result<api::ServicesReply> services =
            read_used_services(feed, uses, std::exchange(max_wait, {}));
        Result<api::DataReply> keys =
            services ? read_used_data(feed, uses, waits_for_data) : services.error();
        Result<api::KvListReply> settings = keys ? read_used_settings(feed, uses) : keys.error();
        if (!settings)
            return settings.error();
        // The leader is read first, so that the member list shows whether the agent was leaving.
        Result<api::LeaderReply> leader =
            uses.leader ? feed.call(commands::leader) : api::LeaderReply{};
        Result<api::MembersReply> members = leader ? feed.call(commands::members) : leader.error();
        if (!members)
            return members.error();
        if (members->index == services->index || retries == 0) {
            return AgentState{*std::move(services), *std::move(keys), *std::move(leader),
                              *std::move(members), *std::move(settings)};
        }
    }
}

class RenderTemplate final : public Command {
public:
    void declare(FlagSet& flags) override {
        flags.argument("PATH", path_, "the Mustache template, or - for standard input").required();
        declare_member_filter(flags, filter_.members, filter_.exclude_drained);
        flags.toggle("--exclude-self", filter_.exclude_self, "omit this member and its instances");
        flags.toggle("--healthy", filter_.healthy, "only healthy instances");
        flags
            .option("--escape", "percent|item|line|json|none", escape_,
                    "how names and values are escaped (default: percent)")
            .one_of({"percent", "item", "line", "json", "none"});
        output_.declare(flags);
    }

    Result<void> validate(bool json) override {
        if (std::error_code ignored; std::filesystem::equivalent(path_, output_.file, ignored))
            return Error{"--write would overwrite the template"};
        if (const auto view = make_cluster_view({}, {}, {}, filter_); !view)
            return view.error();
        if (json)
            return Error{"the template determines the format; for JSON, use --escape json"};
        return {};
    }

    ExitStatus run(const Context& context) override {
        const Result<std::string> source =
            path_ == "-" ? context.terminal().in(Template::max_size) : read_template_file(path_);
        Result<Template> compiled = source ? Template::compile(*source) : source.error();
        if (!compiled)
            return context.fail((path_ == "-" ? "" : path_ + ": ") + compiled.error().text);
        template_ = *std::move(compiled);
        if (const Result<void> result = output_.check(); !result)
            return context.fail(result.error());

        const api::ServicesRequest request = services_request_for(template_.uses());
        if (output_.watch) {
            return watch_output(context, output_, request,
                                [&](InstanceFeed& feed, Clock::duration max_wait) {
                                    Result<WatchedOutput> result = next(context, feed, max_wait);
                                    if (!result)
                                        guard_.reset();
                                    return result;
                                });
        }
        const auto render = [&] {
            InstanceFeed feed(context.target(), request);
            return next(context, feed, {});
        };
        const Result<WatchedOutput> result =
            template_.uses().settings.empty() ? render() : retry_until_ready(context, render);
        return result ? output_.emit(context, result->content) : context.fail(result.error().text);
    }

private:
    Result<WatchedOutput> next(const Context& context, InstanceFeed& feed,
                               Clock::duration max_wait) {
        TemplateUses uses = template_.uses();
        if (uses.leader)  // an election does not change the view's index
            max_wait = std::min<Clock::duration>(max_wait, std::chrono::seconds(1));
        const Result<AgentState> state = read_state(feed, uses, !output_.watch, max_wait);
        if (!state)
            return state.error();
        uses.leader = uses.leader && state->leader.mode != api::LeaderMode::Off;

        const TimePoint now(Clock::now().time_since_epoch());
        // A watch protects its file from a fault of this agent. One run reports the member list.
        const std::vector<api::MemberInfo> members =
            output_.watch ? with_doubted_alive(state->members.members, state->services)
                          : state->members.members;
        guard_.note_members(now, members);
        published_.update(state->keys);
        const Result<ClusterView> view = view_of(members, *state);
        if (const Result<void> result = view ? update_text(*view) : view.error(); !result)
            return result.error();
        if (!std::exchange(has_rendered_, true)) {
            warn_of_likely_mistakes(context, members, *view);
            warn_of_stale_data(context, state->keys);
        }
        return WatchedOutput{
            text_, guard_.wait_reason(now, *view, uses, change_to_file(output_.file, text_)),
            !state->services.doubted.empty()};
    }

    // Most changes of the cluster affect nothing that the template uses.
    Result<void> update_text(const ClusterView& view) {
        const std::uint64_t fingerprint = template_fingerprint(view, template_.uses());
        if (fingerprint == fingerprint_)
            return {};
        Result<std::string> text = template_.render(view, escaping_named(escape_));
        if (!text)
            return text.error();
        text_ = *std::move(text);
        fingerprint_ = fingerprint;
        return {};
    }

    Result<ClusterView> view_of(const std::vector<api::MemberInfo>& members,
                                const AgentState& state) const {
        const api::ServicesReply none;
        Result<ClusterView> view =
            make_cluster_view(members, template_.uses().services.empty() ? none : state.services,
                              state.leader.leader, filter_);
        if (!view)
            return view;
        published_.add_to(*view);
        for (const api::KvEntry& entry : state.settings.entries)
            view->settings.emplace(entry.key, entry.value);
        if (!output_.watch && !view->lacks_data_of.empty()) {
            return Error{"the data of " + view->lacks_data_of +
                         " has not arrived (see `muster doctor`, or select other members)"};
        }
        return view;
    }

    // These are not errors, because the tag or the service may appear later.
    void warn_of_likely_mistakes(const Context& context,
                                 const std::vector<api::MemberInfo>& members,
                                 const ClusterView& view) const {
        TemplateUses unknown = template_.uses();
        for (const api::MemberInfo& member : members) {
            for (const auto& [key, value] : member.tags)
                unknown.tags.erase(key);
            for (const cluster::ServiceTag& tag : cluster::service_tags(member.tags))
                unknown.services.erase(tag.name.service);
        }
        for (const api::InstanceInfo& instance : view.instances)
            unknown.services.erase(instance.service);
        for (const auto& [member, values] : view.data)
            for (const auto& [key, value] : values)
                unknown.data.erase(key);
        unknown.services.erase("");
        unknown.data.erase("");
        if (!view.lacks_instances_of.empty())
            context.warn("warning: instances of " + view.lacks_instances_of + " may be missing");
        for (const std::string& key : unknown.data)
            context.warn("warning: no member has the key '" + key + "'");
        for (const std::string& key : unknown.settings)
            if (!key.empty() && !view.settings.contains(key))
                context.warn("warning: there is no setting '" + key + "'");
        for (const std::string& tag : unknown.tags)
            context.warn("warning: no member has the tag '" + tag + "'");
        for (const std::string& service : unknown.services)
            context.warn("warning: no member offers the service '" + service + "'");
        if (const std::string hint = no_match_hint(filter_.members);
            view.members.empty() && !hint.empty()) {
            context.warn(hint);
        }
    }

    std::string path_;
    ViewFilter filter_;
    std::string escape_;
    OutputOptions output_;
    Template template_;
    RenderGuard guard_;
    Published published_;
    std::string text_;
    std::optional<std::uint64_t> fingerprint_;  // of the view that text_ shows
    bool has_rendered_ = false;
};

}  // namespace

void add_render_command(CommandTable& table) {
    table.add<RenderTemplate>(
        {"render", Topic::Services, "Keep a file in step with the cluster",
         "render ansible.mustache --escape line\n"
         "render hosts.mustache --write hosts --watch",
         "A template sees the members self and leader, the list members, and the lists of "
         "instances services and services.NAME. For example: {{#members}}{{addr}} {{name}} "
         "{{/members}}\n\n"
         "A member has name, status, alive and drained. An instance has service, id, member, "
         "weight, healthy and backup. Both have addr, host (addr, with brackets around IPv6), "
         "port, is_self, is_leader, tags.KEY and the list tags, with key and value. Use an "
         "instance's address only if it is healthy. A member's data, and an instance's meta and "
         "instance_tags, work like tags. So do ipv4_tags and ipv6_tags, which have only the tags "
         "whose value is one IP address. Every entry of a list has first and last. kv.KEY is a "
         "shared setting, and kv lists them like tags. Any other field is an error. A field that "
         "is true or false, such as alive, works only as a section.\n\n"
         "Without --status, members includes those that have failed or left. {{#alive}} omits "
         "them. "
         "--member, --tag and --exclude-drained also select the instances.\n\n"
         "With --watch, FILE keeps its members while the agent is down, restarting or cut off. CMD "
         "runs at most once a second, and is retried until it succeeds."});
}

}  // namespace muster::cli
