#include "agent/controllers/file_checker.h"

#include <chrono>
#include <set>
#include <utility>

#include "agent/features/hosts/driver/host_driver.h"
#include "agent/platform/os/links.h"
#include "agent/platform/os/replace_file.h"
#include "agent/storage/store/host_list_file.h"
#include "agent/storage/store/keyring_file.h"
#include "agent/storage/store/marker.h"
#include "swim/wire/digest.h"

namespace muster {

namespace {

// Each periodic check costs an idle agent two wake-ups.
constexpr Duration periodic_check_interval = std::chrono::seconds(5);
// This must fit in the timeout of `doctor --all`.
constexpr Duration doctor_check_timeout = std::chrono::seconds(2);

// What the stored files should be like, copied for the worker's thread.
struct ExpectedFiles {
    std::string data_dir;
    std::string keyring_file;
    bool needs_keyring_file = false;
    std::optional<hosts::Identity> identity;
    bool has_host_list = false;
};

// The file for the changes to `encrypt_key` is named after that key, and exists only after one.
bool is_configured_key(const swim::Keyring& ring, const std::string& file) {
    return ring.keys().size() == 1 &&
           file.ends_with("/keyring-" + swim::key_fingerprint(ring.keys().front().bytes()));
}

void check_keyring_files(const ExpectedFiles& expected, std::vector<api::Finding>& out) {
    std::set<std::string> paths{expected.keyring_file};
    if (expected.identity && !expected.data_dir.empty())  // see save_host_list()
        paths.insert(expected.data_dir + "/keyring");
    for (const std::string& path : paths) {
        // The remedy is not for root, because a running hook can replace the file with a link.
        if (store::is_exposed_keyring(path)) {
            out.push_back(
                {"other users have access to the cluster's key",
                 "the mode of " + path + " is too open",
                 os::advice_for_root(path, "as the file's owner, set its mode to 600") +
                     "; if another user may have read the key, run `muster keys rotate`"});
        }
    }
    if (expected.needs_keyring_file && !store::may_exist(expected.keyring_file)) {
        out.push_back({"the keyring is missing, so the next start will fail or lack keys",
                       expected.keyring_file + " does not exist",
                       "copy the keyring from another member or from a backup, before musterd "
                       "restarts"});
    }
}

void check_host_list_file(const ExpectedFiles& expected, std::vector<api::Finding>& out) {
    const std::string& directory = expected.data_dir;
    if (directory.empty() || !store::may_exist(directory + store::host_list_name))
        return;
    const Result<Bytes> content = store::load_host_list(directory);
    const Result<void> intact =
        content ? store::check_host_list(directory, *content, expected.identity) : content.error();
    if (intact && !expected.identity)
        out.push_back(api::unused_identity_finding());
    if (intact || !expected.identity || !expected.has_host_list)
        return;
    const std::optional<store::SpareList> spare =
        content ? store::spare_host_list(directory, *content, *expected.identity) : std::nullopt;
    if (spare && !spare->has_outdated_key) {
        out.push_back({"the stored host list is unusable, and only its spare copy is left",
                       intact.error().text,
                       "correct the hook; then restart musterd, which restores the list from that "
                       "copy"});
    } else {
        out.push_back({"the stored host list is unusable, so a restart can lose the evictions",
                       intact.error().text,
                       "run `muster backup`, which saves the list in use; then restart musterd "
                       "while another member is up, or restore that backup"});
    }
}

Result<void> check_keyring_access(const std::string& file) {
    return file.empty() ? Result<void>() : os::can_replace(file);
}

}  // namespace

FileChecker::FileChecker(Sources sources, CompareConfigFiles compare)
    : agent_(sources),
      compare_(std::move(compare)),
      periodic_task_{[this] { return periodic_job(); }},
      doctor_task_{[this] { return doctor_job(); }, doctor_check_timeout} {}

void FileChecker::start(TimePoint now) {
    keyring_access_ = check_keyring_access(agent_.keyring_file);
    next_periodic_check_ = now + periodic_check_interval;
}

void FileChecker::set_comparison(CompareConfigFiles compare) {
    compare_ = std::move(compare);
}

void FileChecker::check(Done done) {
    agent_.worker.request(doctor_task_, [this, done = std::move(done)](const Result<void>& ran) {
        if (!ran) {
            notes_ = {};
            findings_ = {{"this agent cannot check its files", ran.error().text,
                          "check the disks of the data directory and of the configuration"}};
        }
        done(notes_);
    });
}

void FileChecker::tick(TimePoint now) {
    if (now < next_periodic_check_)
        return;
    next_periodic_check_ = now + periodic_check_interval;
    agent_.worker.request(periodic_task_);
}

void FileChecker::add_findings(diagnostics::Report& report) const {
    for (const api::Finding& finding : findings_)
        report.add(finding);
}

FileWorker::Job FileChecker::periodic_job() {
    return [this, keyring_file = agent_.keyring_file, check_losses = agent_.losses.removal_check(),
            check_socket = agent_.server->socket_check()]() -> FileWorker::Apply {
        check_losses();
        Result<void> access = check_keyring_access(keyring_file);
        // This comes last, because clients would wait at a new socket while the data disk hangs.
        return [this, access = std::move(access), adopt_socket = check_socket()] {
            keyring_access_ = access;
            adopt_socket();
        };
    };
}

FileWorker::Job FileChecker::doctor_job() {
    const auto& hosts = agent_.driver.node().feature<HostDriver>();
    // An enrolled host has its key in the host list.
    const bool needs_keyring_file = !hosts.has_identity() && !agent_.keyring_file.empty() &&
                                    !is_configured_key(agent_.keyring.ring(), agent_.keyring_file);
    ExpectedFiles expected{.data_dir = agent_.data_dir,
                           .keyring_file = agent_.keyring_file,
                           .needs_keyring_file = needs_keyring_file,
                           .identity = hosts.identity(),
                           .has_host_list = hosts.list().has_value()};
    return [this, expected = std::move(expected), compare = compare_,
            check_losses = agent_.losses.removal_check()]() -> FileWorker::Apply {
        check_losses();
        std::vector<api::Finding> findings;
        check_keyring_files(expected, findings);
        check_host_list_file(expected, findings);
        ConfigFileNotes notes = compare ? compare() : ConfigFileNotes();
        return [this, findings = std::move(findings), notes = std::move(notes)] {
            findings_ = findings;
            notes_ = notes;
        };
    };
}

}  // namespace muster
