#include "cli/commands/render/render.h"

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>

#include "agent/api/protocol/leader.h"
#include "cli/commands/members.h"
#include "cli/commands/render/render_guard.h"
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

class RenderTemplate final : public Command {
public:
    void declare(FlagSet& flags) override {
        flags.argument("PATH", path_, "the Mustache template, or - for standard input").required();
        declare_member_filter(flags, filter_.members, filter_.exclude_drained);
        flags.toggle("--healthy", filter_.healthy, "only healthy instances");
        flags
            .option("--escape", "percent|json", escape_,
                    "how names and tags are escaped (default: percent)")
            .one_of({"percent", "json"});
        output_.declare(flags);
    }

    std::string validate(bool json) override {
        if (std::error_code ignored; std::filesystem::equivalent(path_, output_.file, ignored))
            return "--write would overwrite the template";
        if (const auto view = make_cluster_view({}, {}, filter_); !view)
            return view.error().text;
        return json ? "the template determines the format; for JSON, use --escape json" : "";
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

        // This request only waits for the join and for changes, so it selects a single service.
        const api::ServicesRequest request{.name = "muster-render"};
        if (output_.watch) {
            return watch_output(context, output_, request,
                                [&](InstanceFeed& feed, Clock::duration max_wait) {
                                    Result<WatchedOutput> result = next(context, feed, max_wait);
                                    if (!result)
                                        guard_.reset();
                                    return result;
                                });
        }
        InstanceFeed feed(context.target(), request);
        const Result<WatchedOutput> result = next(context, feed, {});
        return result ? output_.emit(context, result->content)
                      : context.fail(service_error_text(result.error()));
    }

private:
    Result<WatchedOutput> next(const Context& context, InstanceFeed& feed,
                               Clock::duration max_wait) {
        TemplateUses uses = template_.uses();
        if (uses.leader)  // an election does not change the view's index
            max_wait = std::min<Clock::duration>(max_wait, std::chrono::seconds(1));
        if (const auto changed = feed.next(max_wait); !changed)
            return changed.error();
        // The leader is read first, so that the member list shows whether the agent was leaving.
        const Result<api::LeaderReply> leader = uses.leader ? feed.leader() : api::LeaderReply{};
        const Result<PeerContact> contact = leader ? feed.peer_contact() : leader.error();
        if (!contact)
            return contact.error();
        uses.leader = uses.leader && leader->mode != "off";

        const TimePoint now(Clock::now().time_since_epoch());
        const Result<ClusterView> view =
            make_cluster_view(guard_.apply(now, *contact), leader->leader, filter_);
        const Escaping escaping = escape_ == "json" ? Escaping::Json : Escaping::Percent;
        const Result<std::string> text = view ? template_.render(*view, escaping) : view.error();
        if (!text)
            return text.error();
        if (!std::exchange(has_rendered_, true))
            warn_of_likely_mistakes(context, contact->members, *view);
        return WatchedOutput{
            *text, guard_.wait_reason(now, *view, uses, change_to_file(output_.file, *text)),
            guard_.keeps_members()};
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
        unknown.services.erase("");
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
    bool has_rendered_ = false;
};

}  // namespace

void add_render_command(CommandTable& table) {
    table.add<RenderTemplate>(
        {"render", Topic::Services, "Keep a file in step with the cluster",
         "render ansible.mustache --tag role=web\n"
         "render hosts.mustache --write hosts --watch -- systemctl reload dnsmasq",
         "A template sees the members self and leader, the list members, and the lists of "
         "instances services and services.NAME. For example: {{#members}}{{addr}} {{name}} "
         "{{/members}}\n\n"
         "A member has name, status, alive and drained. An instance has service, id, member, "
         "weight and healthy. Both have addr, host (addr, with brackets around IPv6), port, "
         "is_self, "
         "is_leader, tags.KEY and the list tags, with key and value. Every entry of a list has "
         "first and last. Any other field is an error.\n\n"
         "Without --status, members includes those that have failed, but not those that have left. "
         "--name, --tag and --exclude-drained also select the instances.\n\n"
         "With --watch, FILE keeps its members while the agent is down, restarting or cut off. CMD "
         "runs at most once a second, and is retried until it succeeds."});
}

}  // namespace muster::cli
