// Uses the C++ library's calls for the shared settings, for cases_settings.py.
#include <muster/client.h>

#include <iostream>

int main(int argc, char** argv) {
    if (argc != 2)
        return 2;
    muster::client::Agent agent{{argv[1]}};
    agent.kv_put("app/cpp", agent.kv_get("app/python").value());
    agent.kv_delete("app/python");
    std::cout << agent.kv_list("app/").size() << ' ' << agent.kv_get("app/python").has_value();
    try {
        agent.kv_put("large", std::string(2'000'000, 'x'));
    } catch (const muster::client::Error& error) {
        std::cout << '\n' << error.what();
    }
}
