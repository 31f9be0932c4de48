#include "daemon/config/files.h"

#include <sys/stat.h>
#include <unistd.h>

#include <catch2/catch.hpp>
#include <filesystem>
#include <fstream>

using namespace muster;
namespace fs = std::filesystem;

TEST_CASE("toml_files_in: lists a directory's configuration files in name order") {
    const fs::path folder =
        fs::temp_directory_path() / ("muster-conf-" + std::to_string(::getpid()));
    fs::create_directories(folder);
    for (const char* const name :
         {"20-b.toml", "10-a.toml", ".hidden.toml", "note.txt", "9.toml.bak", ".toml"}) {
        std::ofstream(folder / name) << "x";
    }
    CHECK(*toml_files_in(folder.string()) == std::vector<std::string>{"10-a.toml", "20-b.toml"});
    CHECK(*read_whole_file((folder / "20-b.toml").string()) == "x");
    const std::string pipe = (folder / "pipe").string();
    REQUIRE(::mkfifo(pipe.c_str(), 0600) == 0);
    CHECK(is_read_once(pipe));
    CHECK(is_read_once(standard_input));
    CHECK_FALSE(is_read_once((folder / "20-b.toml").string()));
    CHECK_FALSE(is_read_once((folder / "nowhere.toml").string()));
    CHECK_FALSE(is_read_once(""));
    // A regular file is not a directory.
    CHECK(toml_files_in((folder / "note.txt").string()).error().text ==
          "cannot read " + (folder / "note.txt").string() + ": Not a directory");
    fs::remove_all(folder);
    CHECK(toml_files_in(folder.string())->empty());
    CHECK(read_whole_file((folder / "x").string()).error().text ==
          "cannot read " + (folder / "x").string() + ": No such file or directory");
}

TEST_CASE("json_files_in: lists the files that Serf reads from a directory") {
    const fs::path folder =
        fs::temp_directory_path() / ("muster-serf-" + std::to_string(::getpid()));
    fs::create_directories(folder / "directory.json");
    for (const char* const name : {"b.json", "a.json", ".hidden.json", "a.json.example"})
        std::ofstream(folder / name) << "{}";
    const auto names = json_files_in(folder.string());
    REQUIRE(names);
    CHECK(**names == std::vector<std::string>{".hidden.json", "a.json", "b.json"});
    CHECK_FALSE(json_files_in((folder / "a.json").string()));
    fs::remove_all(folder);
}

TEST_CASE("unread_files_beside: names the other TOML files unless a link loads them") {
    const fs::path folder =
        fs::temp_directory_path() / ("muster-misnamed-" + std::to_string(::getpid()));
    const fs::path config = folder / "musterd.toml";
    const fs::path misnamed = folder / "muster.toml";
    fs::create_directories(folder / "conf.d");
    std::ofstream(config) << "";
    CHECK(unread_files_beside(config).empty());
    std::ofstream(misnamed) << "";
    CHECK(unread_files_beside(config) == std::vector<std::string>{misnamed});
    CHECK(unread_files_beside(misnamed).empty());
    CHECK(unread_files_beside(folder / "other.toml").empty());
    for (const fs::path& link : {folder / "conf.d/a.toml", config}) {
        fs::remove(link);
        fs::create_symlink(misnamed, link);
        CHECK(unread_files_beside(config).empty());
        fs::remove(link);
    }
    for (const char* const name : {"musterd.toml", "hooks.toml", ".hidden.toml", "a.toml.dpkg-old"})
        std::ofstream(folder / name) << "";
    fs::create_directory(folder / "folder.toml");
    CHECK(unread_files_beside(config) == std::vector<std::string>{folder / "hooks.toml", misnamed});
    fs::remove_all(folder);
}
