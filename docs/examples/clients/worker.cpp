// Usage: worker CURSOR KEY...
//
// Prints the keys that this host owns, at startup and whenever they change. Also prints every
// change in the cluster. The file CURSOR stores the position, so the output resumes after a restart
// of the agent or of this program. Build it with the CMakeLists.txt in this directory, or with:
//
//     c++ -std=c++17 worker.cpp -o worker $(pkg-config --cflags --libs muster-client)
#include <muster/client.h>

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <stdexcept>
#include <string>
#include <vector>

namespace client = muster::client;

// Returns the keys that this host owns, each after a space.
static std::string my_keys(const client::LiveRing& live, const std::vector<std::string>& keys) {
    const client::Ring ring = live.now();
    std::string mine;
    for (const std::string& key : keys)
        if (ring.is_mine(key))
            mine += ' ' + key;
    return mine;
}

static void print_change(const client::News& news) {
    if (const auto* change = std::get_if<client::Change>(&news))
        std::cout << change->seq << ' ' << change->event << ' ' << change->subject << std::endl;
    else
        std::cout << "gap: changes were missed, so reload the cluster state" << std::endl;
}

static std::string read_cursor(const std::string& file) {
    if (!std::filesystem::exists(file))
        return "0";  // start from the oldest retained change
    std::string cursor;
    std::ifstream in(file);
    if (!std::getline(in, cursor) || cursor.empty()) {  // an empty cursor would skip to the present
        throw std::runtime_error(file +
                                 " is empty (remove it to start from the oldest retained change)");
    }
    return cursor;
}

// Replaces the file atomically, so that a kill or a full disk leaves the previous cursor intact.
static void write_cursor(const std::string& file, const std::string& cursor) {
    const std::string next = file + ".new";
    std::ofstream out(next);
    out << cursor << '\n';
    out.close();
    if (!out || std::rename(next.c_str(), file.c_str()) != 0)
        throw std::runtime_error("cannot write " + next + " and rename it to " + file);
}

int main(int count, char** arguments) try {
    if (count < 2) {
        std::cerr << "usage: worker CURSOR KEY...\n";
        return 2;
    }
    const std::string file = arguments[1];
    const std::vector<std::string> keys(arguments + 2, arguments + count);
    const std::string cursor = read_cursor(file);

    const client::LiveRing live;
    std::string mine = my_keys(live, keys);
    std::cout << "mine:" << mine << std::endl;
    client::Watch watch("all", cursor);
    for (;;) {
        if (const auto news = watch.next(std::chrono::milliseconds(100))) {
            print_change(*news);
            // For exactly-once processing, save the cursor in one transaction with the effects.
            write_cursor(file, watch.cursor());
        }
        if (const std::string owned = my_keys(live, keys); owned != mine) {
            mine = owned;
            std::cout << "mine:" << mine << std::endl;
        }
    }
} catch (const std::exception& error) {
    std::cerr << "worker: " << error.what() << '\n';
    return 1;
}
