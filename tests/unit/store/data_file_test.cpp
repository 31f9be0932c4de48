#include "agent/storage/store/data_file.h"

#include <catch2/catch.hpp>
#include <fstream>
#include <future>
#include <iterator>

#include "agent/features/data/values.h"
#include "tests/support/temp_dir.h"

namespace muster::store::data_file_test {

// One run of the agent, with at most one write.
struct Run {
    explicit Run(const std::string& directory) : loaded(file.open(directory)) {}

    bool write(const Bytes& section) {
        file.write({}, section);
        completion.get()();
        return file.last_error().empty();
    }

    std::promise<std::function<void()>> posted;
    std::future<std::function<void()>> completion = posted.get_future();
    DataFile file{[this](const std::function<void()>& task) { posted.set_value(task); },
                  [](const Result<void>&) {}};
    Bytes loaded;
};

Bytes content_of(const std::string& path) {
    std::ifstream file(path);
    return {std::istreambuf_iterator<char>(file), {}};
}

TEST_CASE("DataFile: never loads a truncated or altered file, and reports it") {
    const TempDir directory;
    const std::string path = directory.path + "/member-data";
    const Bytes section = data::encode_values(1, {{"k", "a\nb"}});
    REQUIRE(Run(directory.path).write(section));
    CHECK(Run(directory.path).loaded == section);
    const Bytes intact = content_of(path);
    for (std::size_t at = 0; at < intact.size(); ++at) {
        for (const Bytes& content : {intact.substr(0, at), Bytes(intact).replace(at, 1, "?")}) {
            std::ofstream(path) << content;
            const Run run(directory.path);
            CHECK(run.loaded.empty());
            CHECK_FALSE((run.file.loss() + run.file.last_error()).empty());
        }
    }
    CHECK(Run(directory.path).file.loss().empty());
}

TEST_CASE("DataFile: does not overwrite a newer format") {
    const TempDir directory;
    const std::string path = directory.path + "/member-data";
    std::ofstream(path) << "muster-data 2 x\n";
    CHECK_FALSE(Run(directory.path).write({}));
    CHECK(content_of(path) == "muster-data 2 x\n");
}

}  // namespace muster::store::data_file_test
