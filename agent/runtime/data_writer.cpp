#include "agent/runtime/data_writer.h"

#include <utility>

#include "agent/features/data/key.h"
#include "agent/features/services/driver/publication.h"

namespace muster {

DataWriter::DataWriter(EventLoop& loop, NodeDriver& driver)
    : loop_(loop),
      driver_(driver),
      file_(loop.poster(), [this](const Result<void>& result) { on_written(result); }) {}

Bytes DataWriter::copy() const {
    const Bytes section(driver_.node().feature<Publication>().publisher().stored());
    return section.empty() ? section : file_.encode(section);
}

void DataWriter::write(Bytes key, std::optional<Bytes> value, Done done) {
    if (const Result<void> valid = data::check_key(key); !valid)
        return done(valid.error());
    if (file_.is_stalled())
        return done(unchanged_error(stalled_text));
    if (queue_.size() >= max_pending)
        return done(unchanged_error("too many writes are waiting for the disk"));
    queue_.push_back({std::move(key), std::move(value), std::move(done)});
    start_next();
}

Result<Bytes> DataWriter::section_after(const Edit& edit) const {
    Result<data::VersionedValues> current =
        data::decode_values(driver_.node().feature<Publication>().publisher().stored());
    if (!current)
        return current.error();
    data::Values& values = current->values;
    if (!edit.value) {
        values.erase(edit.key);
    } else if (values.insert_or_assign(edit.key, *edit.value).second && values.size() > max_keys) {
        return Error{"this member has reached the limit of " + std::to_string(max_keys) +
                     " keys: delete one first"};
    }
    return driver_.node().feature<Publication>().prepare_data(values);
}

// A completion may call write(), so each one runs after its edit has left the queue.
void DataWriter::start_next() {
    while (!active_ && !queue_.empty()) {
        const Edit edit = std::move(queue_.front());
        queue_.pop_front();
        const Result<Bytes> section = section_after(edit);
        if (!section) {
            edit.done(section.error());
        } else if (*section == driver_.node().feature<Publication>().publisher().stored() &&
                   file_.last_error().empty()) {
            edit.done(false);  // after an error, the file may differ from the node's data
        } else {
            active_ = Active{*section, edit.done};
            file_.write(loop_.now(), *section);
        }
    }
}

void DataWriter::on_written(const Result<void>& result) {
    const bool has_changed =
        result && active_->section != driver_.node().feature<Publication>().publisher().stored();
    if (has_changed)
        driver_.input(loop_.now(), &Publication::set_data, active_->section);
    if (const Done done = std::exchange(active_, std::nullopt)->done)
        done(result ? Result<bool>(has_changed) : result.error());
    start_next();
}

void DataWriter::tick(TimePoint now) {
    if (!file_.check_stall(now))
        return;
    const Done done = std::exchange(active_->done, nullptr);
    done(Error{std::string(stalled_text) + "; the change may still take effect"});
    for (const Edit& edit : std::exchange(queue_, {}))
        edit.done(unchanged_error(stalled_text));
}

}  // namespace muster
