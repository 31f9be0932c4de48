// Parses the input as a Consul registration, a check, a check update, a stored registration and a
// file to import.
#include <cstddef>
#include <cstdint>

#include "agent/frontends/registry/definition.h"
#include "agent/frontends/registry/registry.h"
#include "daemon/import/import_consul.h"
#include "swim/base/assert.h"

using namespace muster;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
    const BytesView text(reinterpret_cast<const char*>(bytes), size);
    const services::TargetLimit limit;
    registry::Registry first(limit);
    const Result<api::Registration> registration = registry::parse_registration(text);
    if (registration ? first.put(*registration) : first.restore(text)) {
        const services::Spec spec = first.specs().front();
        MUSTER_ASSERT(cluster::parse_service_tag(spec.name.tag_name(), spec.tag(true).value()) ==
                      spec.tag(true));
        for (const services::CheckSpec& check : spec.checks)
            MUSTER_ASSERT(check.kind != services::CheckKind::Command && check.limit.has_value());
        registry::Registry second(limit);
        const Result<void> restored = second.restore(first.save().front());
        MUSTER_ASSERT(restored.has_value() && second.specs() == first.specs());
    }
    (void)registry::parse_check_update(text);
    if (const Result<api::CheckRegisterRequest> added = registry::parse_check_registration(text))
        (void)first.put({.name = added->id, .checks = {added->check}});

    const ImportResult imported =
        import_consul({"a.json"}, {[text](const std::string&) { return std::string(text); },
                                   [](const std::string&) { return std::nullopt; }});
    MUSTER_ASSERT(imported.toml.empty() != imported.errors.empty());
    return 0;
}
