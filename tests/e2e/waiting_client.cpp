// Uses the C++ library's writes that wait, for cases_waiting_writes.py.
#include <muster/client.h>

#include <iostream>

int main(int argc, char** argv) {
    if (argc != 3)
        return 2;
    muster::client::Agent agent{{argv[1]}};
    const std::chrono::milliseconds wait(std::stoi(argv[2]));
    try {
        std::cout << agent.kv_put_and_wait("cpp", "value", wait) << ' ';
        std::cout << agent.kv_delete_and_wait("python", wait);
    } catch (const muster::client::UnconfirmedError& error) {
        std::cout << "unconfirmed: " << error.what();
    } catch (const muster::client::Error& error) {
        std::cout << "error: " << error.what();
    }
}
