#include "daemon/import/consul_files.h"

#include <algorithm>
#include <utility>

#include "agent/frontends/registry/object_reader.h"
#include "agent/platform/format/input.h"
#include "daemon/config/files.h"

namespace muster {

namespace {

using registry::excerpt;

Result<api::Value> parse_consul_file(std::string_view text) {
    if (text.substr(0, 4).contains('\0'))
        return Error{"the file is in UTF-16 or is not text (save it as UTF-8)"};
    if (text.starts_with("\xef\xbb\xbf"))
        text.remove_prefix(3);
    const std::string_view content = format::trim(text);
    if (content.empty())
        return api::Value(api::Value::Map());
    if (!content.starts_with('{') && !content.starts_with('['))
        return Error{"the file is not JSON (convert HCL to JSON, and remove comments)"};
    Result<api::Value> value = api::parse_json(text, {});
    if (!value)
        return Error{value.error().text + " (JSON has no comments or trailing commas)"};
    return value;
}

class ConsulFileReader {
public:
    ConsulFileReader(const ImportFileSystem& files, ImportResult& out) : files_(files), out_(out) {}

    void read_path(const std::string& path) {
        const auto names = files_.list(path);
        if (!names)
            return read_file(path);
        if (!*names)
            return out_.errors.push_back(names->error().text);
        const std::string directory = path.ends_with('/') ? path : path + "/";
        for (const std::string& name : **names) {
            if (name.ends_with(".hcl")) {
                out_.notes.push_back(
                    directory + name +
                    ": not read: if it defines services, convert it from HCL to JSON");
            } else {
                read_file(directory + name);
            }
        }
    }

    std::vector<ConsulService> finish() {
        for (auto& [label, check] : checks_) {
            if (const auto service = find(check.service_id); service != services_.end()) {
                service->definition.checks.push_back(std::move(check));
            } else if (check.service_id.empty()) {
                out_.notes.push_back(label + "not imported: muster has no checks of a whole node");
            } else {
                out_.notes.push_back(label + "not imported: no service has the ID " +
                                     excerpt(check.service_id));
            }
        }
        return std::move(services_);
    }

private:
    std::vector<ConsulService>::iterator find(BytesView id) {
        return std::ranges::find_if(services_, [id](const ConsulService& each) {
            return each.definition.service.effective_id() == id;
        });
    }

    void read_file(const std::string& path) {
        const Result<std::string> text = files_.read_file(path);
        if (!text)
            return out_.errors.push_back(text.error().text);
        file_ = (path == standard_input ? "standard input" : path) + ": ";
        const Result<api::Value> value = parse_consul_file(*text);
        if (!value)
            return out_.errors.push_back(file_ + value.error().text);
        if (value->list() == nullptr)
            return read_object(*value);
        for (const api::Value& each : *value->list())
            read_object(each);
    }

    void read_object(const api::Value& object) {
        registry::ObjectReader reader(object, "a definition");
        if (!reader.result())
            return out_.errors.push_back(file_ + reader.result().error().text);
        if (reader.is_set("Name"))  // the body of a registration
            return add_service(object);
        for (const char* const key : {"service", "services"})
            for (const api::Value* const each : reader.elements(key))
                add_service(*each);
        for (const char* const key : {"check", "checks"})
            for (const api::Value* const each : reader.elements(key))
                add_check(*each);
        if (!reader.unknown_keys().empty()) {
            out_.notes.push_back(
                file_ + "keys other than service, services, check and checks are not imported");
        }
    }

    std::string label_of(const char* kind, const api::Value& object) const {
        registry::ObjectReader reader(object, kind);
        Bytes id;
        reader.read("Name", id);
        reader.read("ID", id);
        return file_ + kind + (id.empty() ? "" : " " + excerpt(id)) + ": ";
    }

    void note(const std::string& label, const registry::Remarks& remarks) {
        for (const auto* const list : {&remarks.unsupported, &remarks.ignored})
            for (const std::string& remark : *list)
                out_.notes.push_back(label + remark);
    }

    void add_service(const api::Value& object) {
        const std::string label = label_of("service", object);
        Result<registry::Definition> definition = registry::read_definition(object);
        if (!definition)
            return out_.errors.push_back(label + definition.error().text);
        note(label, definition->remarks);
        if (definition->service.name.empty())
            return out_.errors.push_back(label + "it needs a name");
        if (const auto earlier = find(definition->service.effective_id());
            earlier != services_.end()) {
            out_.notes.push_back(earlier->label + "not imported: a later service has the same ID");
            services_.erase(earlier);
        }
        services_.push_back({label, *std::move(definition)});
    }

    void add_check(const api::Value& object) {
        const std::string label = label_of("check", object);
        registry::Remarks remarks;
        Result<registry::CheckDefinition> check = registry::read_check_definition(object, remarks);
        if (!check)
            return out_.errors.push_back(label + check.error().text);
        note(label, remarks);
        checks_.emplace_back(label, *std::move(check));
    }

    const ImportFileSystem& files_;
    ImportResult& out_;
    std::string file_;  // the start of a message about the current file
    std::vector<ConsulService> services_;
    std::vector<std::pair<std::string, registry::CheckDefinition>> checks_;  // with their labels
};

}  // namespace

std::vector<ConsulService> read_consul_files(const std::vector<std::string>& paths,
                                             const ImportFileSystem& files, ImportResult& out) {
    ConsulFileReader reader(files, out);
    for (const std::string& path : paths)
        reader.read_path(path);
    return reader.finish();
}

}  // namespace muster
