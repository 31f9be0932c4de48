#include "cli/commands/render/template_data.h"

#include <map>
#include <optional>
#include <utility>

#include "agent/core/cluster/tags/muster_tag.h"
#include "agent/features/data/tag.h"
#include "agent/platform/format/escape.h"
#include "swim/base/ascii.h"
#include "swim/base/hash.h"
#include "swim/base/percent.h"

namespace muster::cli {

namespace {

// Returns true if this UTF-8 character cannot end what `escaping` keeps a value in.
bool is_inert_character(BytesView character, Escaping escaping) {
    if (character.size() > 1) {
        // All of Unicode's spaces, line breaks and typographic quotes begin with one of these, as
        // do U+FFFE and U+FFFF, which YAML rejects.
        for (const BytesView prefix :
             {"\xC2", "\xE1\x9A\x80", "\xE2\x80", "\xE2\x81", "\xE3\x80\x80", "\xEF\xBF"}) {
            if (character.starts_with(prefix))
                return false;
        }
        return format::printable(character) == character;
    }
    const char c = character.front();
    // Braces and '$' would start an expression in Jinja or a shell, even inside quotes.
    if (escaping == Escaping::OneLine)
        return c >= ' ' && c <= '~' && !BytesView("\"'`\\{}$%").contains(c);
    if (c == ',')
        return escaping != Escaping::Item;
    return ascii::is_alphanumeric(c) || BytesView("._-:/+=@").contains(c);
}

std::string json_escaped(BytesView text) {
    std::string out;
    format::append_json_string(text, out);
    // JSON allows these, but the first would end a single-quoted value and YAML rejects the others.
    constexpr std::pair<BytesView, BytesView> escapes[] = {
        {"'", "\\u0027"}, {"\xEF\xBF\xBE", "\\ufffe"}, {"\xEF\xBF\xBF", "\\uffff"}};
    for (const auto& [raw, escaped] : escapes)
        for (std::size_t at = out.find(raw); at != std::string::npos; at = out.find(raw, at))
            out.replace(at, raw.size(), escaped);
    return out.substr(1, out.size() - 2);
}

std::string percent_escaped(BytesView text, Escaping escaping) {
    // A value that was read from a file or a pipe usually ends with a line break.
    const BytesView trimmed = text.substr(0, text.find_last_not_of("\r\n") + 1);
    if (escaping == Escaping::OneLine || (!trimmed.empty() && !trimmed.contains('\n')))
        text = trimmed;
    std::string out;
    for (std::size_t at = 0; at < text.size();) {
        const BytesView character = text.substr(at, format::utf8_length(text, at));
        if (!character.empty() && is_inert_character(character, escaping)) {
            out += character;
            at += character.size();
        } else {
            append_percent_escape(text[at++], out);
        }
    }
    return out;
}

// Returns a member's tags without those that muster sets.
cluster::Tags visible_tags(BytesView member, cluster::Tags tags) {
    data::erase_announcements(member, tags);
    std::erase_if(tags, [](const auto& tag) {
        return tag.first == cluster::muster_tag_name || tag.first == cluster::priority_tag_name ||
               tag.first == cluster::service_counter_tag_name ||
               cluster::parse_service_tag(tag.first, tag.second);
    });
    return tags;
}

class TemplateDataBuilder {
public:
    // REQUIRES: `view` and `uses` outlive the builder.
    TemplateDataBuilder(const ClusterView& view, const TemplateUses& uses, Escaping escaping,
                        bool is_schema)
        : view_(view), uses_(uses), escaping_(escaping), is_schema_(is_schema) {}

    TemplateData build() const {
        TemplateData root;
        root["self"] = of_member(view_.self);
        root["leader"] = view_.leader ? of_member(*view_.leader) : TemplateData(false);
        Items members;
        for (const api::MemberInfo& member : view_.members)
            if (uses_.members)
                members.push_back(of_member(member));
        add_pairs(root, "kv", view_.settings);
        root["members"] = list_of(std::move(members));

        std::map<std::string, Items> lists{{"services", {}}};
        for (const api::InstanceInfo& instance : view_.instances) {
            if (uses_.services.contains(""))
                lists["services"].push_back(of_instance(instance));
            if (uses_.services.contains(instance.service))
                lists["services." + instance.service].push_back(of_instance(instance));
        }
        for (auto& [name, items] : lists)
            root[name] = list_of(std::move(items));
        return root;
    }

private:
    using Items = kainjow::mustache::list;

    static TemplateData list_of(Items items) {
        for (TemplateData& item : items) {
            item["first"] = &item == &items.front();
            item["last"] = &item == &items.back();
        }
        return items;
    }

    // An empty text is false, so that a section can test for it.
    TemplateData of_text(BytesView text) const {
        if (text.empty() && !is_schema_)
            return false;
        if (escaping_ == Escaping::None)
            return std::string(text);
        return escaping_ == Escaping::Json ? json_escaped(text) : percent_escaped(text, escaping_);
    }

    // Adds the list `name`, and the fields that select its entries by key.
    template <class Pairs>
    void add_pairs(TemplateData& object, const std::string& name, const Pairs& pairs) const {
        const std::string prefix = name + ".";
        Items items;
        for (const auto& [key, value] : pairs) {
            object[prefix + key] = of_text(value);
            items.emplace_back("key", of_text(key)).set("value", of_text(value));
        }
        object[name] = list_of(std::move(items));
        object[prefix] = of_text("");
    }

    // Adds the tags whose value is exactly one IP address.
    void add_ip_tags(TemplateData& host, const cluster::Tags& tags) const {
        cluster::Tags ipv4 = is_schema_ ? tags : cluster::Tags();
        cluster::Tags ipv6 = ipv4;
        for (const auto& [key, value] : tags)
            if (const std::optional<Endpoint> ip = cluster::parse_service_address(value))
                (ip->is_ipv4() ? ipv4 : ipv6).emplace(key, ip->ip_text());
        add_pairs(host, "ipv4_tags", ipv4);
        add_pairs(host, "ipv6_tags", ipv6);
    }

    // Returns the fields that members and instances have in common.
    TemplateData of_host(BytesView name, const Endpoint& endpoint, cluster::Tags tags) const {
        TemplateData host;
        host["addr"] = endpoint.ip_text();
        host["host"] = endpoint.is_ipv4() ? endpoint.ip_text() : "[" + endpoint.ip_text() + "]";
        host["port"] = std::to_string(endpoint.port());
        host["is_self"] = name == view_.self.name;
        host["is_leader"] = view_.leader && name == view_.leader->name;
        tags = visible_tags(name, std::move(tags));
        add_pairs(host, "tags", tags);
        if (uses_.ip_tags)
            add_ip_tags(host, tags);
        return host;
    }

    TemplateData of_member(const api::MemberInfo& member) const {
        TemplateData data = of_host(member.name, member.endpoint.plain(), member.tags);
        data["name"] = of_text(member.name);
        data["status"] = of_text(member.status.text);
        data["alive"] = member.status == api::MemberStatus::Alive;
        data["drained"] = cluster::is_drained(member.tags);
        const auto values = view_.data.find(member.name);
        add_pairs(data, "data", values != view_.data.end() ? values->second : format::TextMap());
        return data;
    }

    TemplateData of_instance(const api::InstanceInfo& instance) const {
        TemplateData data =
            of_host(instance.member, instance.endpoint(), instance.tags.value_or(cluster::Tags()));
        data["service"] = of_text(instance.service);
        data["id"] = of_text(instance.id);
        data["member"] = of_text(instance.member);
        data["weight"] = std::to_string(instance.weight);
        data["healthy"] = instance.healthy;
        data["backup"] = instance.backup;
        if (!uses_.descriptions)
            return data;
        std::vector<std::pair<Bytes, Bytes>> tags;
        tags.reserve(instance.instance_tags.size());
        for (const Bytes& tag : instance.instance_tags)
            tags.emplace_back(tag, tag);
        add_pairs(data, "instance_tags", tags);
        add_pairs(data, "meta", instance.meta);
        return data;
    }

    const ClusterView& view_;
    const TemplateUses& uses_;
    const Escaping escaping_;
    const bool is_schema_;
};

}  // namespace

TemplateData template_data(const ClusterView& view, const TemplateUses& uses, Escaping escaping) {
    return TemplateDataBuilder(view, uses, escaping, /*is_schema=*/false).build();
}

std::uint64_t template_fingerprint(const ClusterView& view, const TemplateUses& uses) {
    Bytes hashes;
    const auto add = [&hashes](BytesView text) { hashes += std::to_string(xxh3_64(text)) + ' '; };
    const auto add_map = [&add](const format::TextMap& map) {
        add(std::to_string(map.size()));
        for (const auto& [key, value] : map) {
            add(key);
            add(value);
        }
    };
    const auto add_member = [&](const api::MemberInfo& member) {
        add(member.name);
        add(member.endpoint.to_string() + (cluster::is_drained(member.tags) ? " drained" : ""));
        add(member.status.text);
        add_map(visible_tags(member.name, member.tags));
        const auto values = view.data.find(member.name);
        add_map(values != view.data.end() ? values->second : format::TextMap());
    };
    add_map(view.settings);
    add_member(view.self);
    add(view.leader ? "leader" : "no leader");
    if (view.leader)
        add_member(*view.leader);
    for (const api::MemberInfo& member : view.members)
        if (uses.members)
            add_member(member);
    for (const api::InstanceInfo& instance : view.instances)
        if (uses.services.contains("") || uses.services.contains(instance.service))
            add(api::encode(instance));
    return xxh3_64(hashes);
}

TemplateData template_schema() {
    // The empty tag key and service name produce the fields that stand for any key.
    api::MemberInfo member{.endpoint = *Endpoint::parse("127.0.0.1", 1)};
    member.tags.emplace("", "");
    const api::InstanceInfo instance{.addr = "127.0.0.1",
                                     .port = 1,
                                     .tags = member.tags,
                                     .instance_tags = {""},
                                     .meta = member.tags};
    ClusterView view{member, member, {member}, {instance}};
    view.data[member.name] = member.tags;
    view.settings = member.tags;
    const TemplateUses all{
        .tags = {}, .services = {""}, .descriptions = true, .members = true, .ip_tags = true};
    return TemplateDataBuilder(view, all, Escaping::Percent, /*is_schema=*/true).build();
}

}  // namespace muster::cli
