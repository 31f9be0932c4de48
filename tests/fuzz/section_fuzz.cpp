// Reads the input as a health text, a space and a service section. The part from the space on also
// serves as a saved roster.
#include <cstddef>
#include <cstdint>

#include "agent/features/services/catalog.h"
#include "agent/features/services/published.h"
#include "agent/features/services/roster.h"
#include "swim/base/assert.h"

using namespace muster;
using namespace muster::services;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
    const BytesView input(reinterpret_cast<const char*>(bytes), size);
    const std::size_t space = input.find(' ');
    if (space == BytesView::npos)
        return 0;
    const data::Document document{
        .services = {data::State::Current, std::make_shared<const Bytes>(input.substr(space + 1))},
        .health = Bytes(input.substr(0, space))};
    const HealthBits health = decode_health(document.health);
    MUSTER_ASSERT(decode_health(encode_health(health)) == health);

    const Bytes tags = *cluster::encode_tags({{"svc.web", "80/up"}});
    const Host host{.name = "n",
                    .endpoint = *Endpoint::parse("10.0.0.1", 1),
                    .tags = tags,
                    .published = std::make_shared<const Published>(Published().updated(document))};
    const Catalog catalog({&host, 1});
    MUSTER_ASSERT(catalog.refs({}).size() == instances_of(host).size());
    std::vector<Offer> offers;
    for (const Catalog::Ref ref : catalog.refs({})) {
        const Instance instance = catalog.instance(ref);
        MUSTER_ASSERT(cluster::parse_service_address(instance.endpoint.ip_text()).has_value());
        if (!instance.description)
            continue;
        const Description& description = *instance.description;
        MUSTER_ASSERT(decode_description(encode_description(description)) == description);
        MUSTER_ASSERT(catalog.match(ref, {{}, description.tags, description.meta}) ==
                      Catalog::Match::Yes);
        offers.push_back({{instance.name, instance.endpoint.port()}, description, instance.extra});
    }

    const Roster roster = Roster(1, input.substr(space)).with(offers, {});
    if (!roster.section().empty() && roster.check_all({}))
        MUSTER_ASSERT(Section::parse(std::make_shared<const Bytes>(roster.section())).has_value());
    return 0;
}
