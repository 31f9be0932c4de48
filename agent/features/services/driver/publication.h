// Publication announces this node's service instances and its document. They share the member's
// tags and the document's size limit, so one class decides what fits. Pure.
#pragma once

#include "agent/core/node/local_metadata.h"
#include "agent/core/node/node.h"
#include "agent/features/data/publisher.h"
#include "agent/features/services/announcer.h"

namespace muster {

class Publication final : public Feature {
public:
    using Offers = std::vector<services::Offer>;

    Publication(const Core& core, NodeConfig& config);

    // Replaces the instances. They are announced as the Announcer decides. REQUIRES:
    // check_services() returns no error. A change of health or a removal always fits.
    void set_services(TimePoint now, Offers instances, Effects& effects);
    Result<void> check_services(const Offers& instances) const {
        return validate(metadata_.tags(), instances);
    }
    // Applies a reloaded configuration in one step, because tags and instances may take each
    // other's room. It applies only the tags that differ from the previous configuration.
    // REQUIRES: check_configuration() returns no error.
    void configure(TimePoint now, RequestId request, const cluster::Tags& tags, Offers instances,
                   Effects& effects);
    Result<void> check_configuration(const cluster::Tags& tags, const Offers& instances) const;
    // Returns an error if a restart as a voter, whose muster tag is longer, would drop any tag.
    // The arguments are those of the reloaded configuration.
    Result<void> check_restart_as_voter(const cluster::Tags& tags, const Offers& instances,
                                        bool extra_instances) const;
    const services::Announcer& announcer() const { return announcer_; }

    // Returns the section to store so that this node's values become `values`. It equals
    // publisher().stored() if they are unchanged. Returns an error if the document would be too
    // large or could not be announced. Deleting keys always succeeds.
    Result<Bytes> prepare_data(const data::Values& values) const;
    // Publishes a result of prepare_data() once it is stored. It is announced within a second.
    void set_data(TimePoint, Bytes section, Effects&) { publisher_.set_values(std::move(section)); }
    // Returns why this node's document is not announced, or an empty string.
    std::string data_problem() const;
    const data::Publisher& publisher() const { return publisher_; }

    Result<void> check_tags(const cluster::Tags& tags) const override {
        return validate(tags, announcer_.wanted().offers());
    }
    void on_tags_changed(TimePoint now) override;
    bool update_tags(TimePoint now) override;
    void on_leaving() override { is_leaving_ = true; }
    void add_tags(cluster::Tags& all, const Fits& fits) const override;
    TimePoint next_deadline() const override;
    void start(const Snapshot& snapshot, Effects& effects) const override;
    void save(Snapshot& snapshot) const override;

private:
    services::Room room_with(const cluster::Tags& tags) const {
        return {tags, metadata_.longest_muster_tag(), extra_instances_};
    }
    // Returns an error if `tags` leave no room for `instances`, contain one of their names, or
    // would displace the tag of a published document.
    Result<void> validate(const cluster::Tags& tags, const Offers& instances) const;
    cluster::Tags tags_after_configuring(const cluster::Tags& configured,
                                         const Offers& instances) const;
    void plan_interim();
    void announce_instances(TimePoint now);
    TimePoint values_deadline() const;

    const Bytes& name_;
    LocalMetadata& metadata_;
    const bool extra_instances_;
    services::Announcer announcer_;
    data::Publisher publisher_;
    bool is_leaving_ = false;
};

// Returns the state of this node's document and of its copies. Iterates over all documents.
data::Status data_status(const Node& node);

}  // namespace muster
