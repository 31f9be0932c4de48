#include "agent/storage/store/data_file.h"

#include <system_error>

#include "agent/features/data/document.h"
#include "agent/features/data/values.h"
#include "agent/platform/os/read_file.h"
#include "agent/platform/os/replace_file.h"
#include "agent/storage/store/marker.h"
#include "agent/storage/store/sqlite.h"
#include "agent/storage/store/stored_files.h"
#include "swim/base/assert.h"
#include "swim/base/hash.h"

namespace muster::store {

namespace {

constexpr BytesView data_file_magic = "muster-data ";
constexpr BytesView data_file_format = "muster-data 1 ";

Bytes data_file_content(const Bytes& section) {
    return Bytes(data_file_format) + std::to_string(xxh3_64(section)) + "\n" + section;
}

}  // namespace

Bytes DataFile::open(const std::string& directory) {
    if (directory.empty())
        return {};
    path_ = directory + "/" + files::member_data;
    marker_ = directory + data_marker;
    const Result<Bytes> section = load();
    if (!section) {
        is_unusable_ = true;
        last_error_ = section.error().text + " (repair or remove the file, and restart the agent)";
        return {};
    }
    if (!loss_.empty()) {
        loss_ += "; this member's keys are lost (set them again with `muster data set`)";
        (void)set_marker(marker_, false);
    }
    return *section;
}

Result<Bytes> DataFile::load() {
    if (!may_exist(path_)) {
        if (may_exist(marker_))
            loss_ = path_ + " is missing";
        return Bytes();
    }
    const Result<Bytes> content = os::read_file(path_, 2 * data::max_document_size);
    if (!content)
        return content.error();
    const std::size_t newline = content->find('\n');
    if (newline != Bytes::npos) {
        if (content->starts_with(data_file_magic) && !content->starts_with(data_file_format))
            return Error{path_ + " has a format that this musterd does not support"};
        Bytes section = content->substr(newline + 1);
        if (*content == data_file_content(section) && data::decode_values(section))
            return section;
    }
    loss_ = path_ + " is damaged and was moved to " + set_aside(path_);
    return Bytes();
}

void DataFile::write(const Bytes& section) {
    if (path_.empty())
        return post_result({});
    if (const auto ready = is_unusable_ ? Error{last_error_} : start_worker(); !ready)
        return post_result(ready);
    const bool submitted = worker_->submit(0, [path = path_, marker = marker_, section] {
        Result<void> result = os::replace_file(path, data_file_content(section), 0600);
        if (result)
            (void)set_marker(marker, true);
        return result;
    });
    MUSTER_ASSERT(submitted);
}

Result<void> DataFile::start_worker() {
    if (worker_)
        return {};
    try {
        worker_ = std::make_unique<os::WorkerThread>(
            1, [this](std::uint64_t, const Result<void>& result) { post_result(result); });
    } catch (const std::system_error& error) {
        return Error{std::string("cannot start a thread: ") + error.what()};
    }
    return {};
}

void DataFile::post_result(const Result<void>& result) {
    post_([this, result] {
        last_error_ = result ? "" : result.error().text;
        on_done_(result);
    });
}

}  // namespace muster::store
