#include "agent/storage/store/data_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <system_error>

#include "agent/features/data/document.h"
#include "agent/features/data/values.h"
#include "agent/platform/os/append_to_file.h"
#include "agent/platform/os/read_file.h"
#include "agent/platform/os/replace_file.h"
#include "agent/storage/store/file_copy.h"
#include "agent/storage/store/marker.h"
#include "agent/storage/store/sqlite.h"
#include "agent/storage/store/stored_files.h"
#include "swim/base/assert.h"
#include "swim/base/hash.h"

namespace muster::store {

namespace {

Bytes data_file_format(const char* magic) {
    return Bytes(magic) + " 1 ";
}

Bytes data_file_content(const char* magic, const Bytes& section) {
    return data_file_format(magic) + std::to_string(xxh3_64(section)) + "\n" + section;
}

}  // namespace

DataFile::Kind DataFile::member_data() {
    return {files::member_data,
            "muster-data",
            data_marker,
            2 * data::max_document_size,
            [](BytesView section) { return data::decode_values(section) ? "" : "is damaged"; },
            "this member's keys are lost (set them again with `muster data set`)"};
}

Bytes DataFile::open(const std::string& directory) {
    if (directory.empty())
        return {};
    path_ = directory + "/" + kind_.name;
    marker_ = directory + kind_.marker;
    const Result<Bytes> section = load();
    if (!section) {
        is_unusable_ = true;
        last_error_ = section.error().text + " (repair or remove the file, and restart the agent)";
        return {};
    }
    if (!loss_.empty())
        loss_.append("; ").append(kind_.after_loss);
    // The marker of a cluster's file outlasts a loss, which every start reports until the repair.
    const bool awaits_repair =
        !loss_.empty() && std::ranges::contains(files_of(FileOwner::Cluster), kind_.name);
    (void)set_marker(marker_, awaits_repair || may_exist(path_));
    return *section;
}

Result<Bytes> DataFile::load() {
    if (!may_exist(path_)) {
        if (may_exist(marker_))
            loss_ = path_ + " is missing";
        return Bytes();
    }
    const Result<Bytes> content = os::read_file(path_, kind_.max_size);
    if (!content)
        return content.error();
    const bool is_log = kind_.may_be_log && SectionLog::is_log(kind_.magic, *content);
    std::optional<Bytes> sections;
    if (is_log) {
        sections = SectionLog::read(kind_.magic, *content);
    } else if (const std::size_t newline = content->find('\n'); newline != Bytes::npos) {
        if (content->starts_with(Bytes(kind_.magic) + " ") &&
            !content->starts_with(data_file_format(kind_.magic))) {
            return Error{path_ + " has a format that this musterd does not support"};
        }
        if (Bytes section = content->substr(newline + 1); *content == encode(section))
            sections = std::move(section);
    }
    const std::string problem = sections ? kind_.check(*sections) : "is damaged";
    if (problem.empty()) {
        is_log_ = is_log;
        return *std::move(sections);
    }
    loss_ = fmt::format("{} {} and was moved to {}", path_, problem, set_aside(path_));
    return Bytes();
}

void DataFile::write(TimePoint now, const Bytes& section) {
    log_.reset();
    replace(now, encode(section));
}

void DataFile::start_log(TimePoint now, const Bytes& section) {
    log_.emplace(kind_.magic, section);
    replace(now, log_->add(section));
}

bool DataFile::can_append(const Bytes& section) const {
    return log_ && !keeps_copy_ && log_->has_room(section, kind_.max_size);
}

void DataFile::append(TimePoint now, const Bytes& section) {
    const std::size_t size = log_->size();
    submit(now, [path = path_, size, frame = log_->add(section)] {
        return os::append_to_file(path, size, frame);
    });
}

void DataFile::replace(TimePoint now, Bytes content) {
    copy_is_due_ = std::exchange(keeps_copy_, false) || copy_is_due_;
    submit(now, [path = path_, marker = marker_, all = std::move(content), copies = copy_is_due_] {
        Result<void> result = copies ? keep_copy(path, "former") : Result<void>();
        if (result)
            result = os::replace_file(path, all, 0600);
        if (result)
            (void)set_marker(marker, true);
        return result;
    });
}

void DataFile::submit(TimePoint now, os::WorkerThread::Job job) {
    stalls_at_ = now + timeout;
    if (path_.empty())
        return post_result({});
    if (const auto ready = is_unusable_ ? Error{last_error_} : start_worker(); !ready)
        return post_result(ready);
    const bool submitted = worker_->submit(0, std::move(job));
    MUSTER_ASSERT(submitted);
}

Bytes DataFile::encode(const Bytes& section) const {
    return data_file_content(kind_.magic, section);
}

bool DataFile::flush() {
    return !worker_ || worker_->flush(std::chrono::seconds(1));
}

bool DataFile::check_stall(TimePoint now) {
    if (now < stalls_at_)
        return false;
    stalls_at_ = never;
    is_stalled_ = true;
    last_error_ = stalled_text;
    return true;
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
        stalls_at_ = never;
        is_stalled_ = false;
        copy_is_due_ = copy_is_due_ && !result;
        if (result)
            is_log_ = log_.has_value();
        else
            log_.reset();
        last_error_ = result ? "" : result.error().text;
        on_done_(result);
    });
}

}  // namespace muster::store
