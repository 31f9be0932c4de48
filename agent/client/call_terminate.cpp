// Linked only into the shared client library. g++ calls this function when an exception leaves a
// noexcept function, and the C++ runtime of Debian 12 lacks it. The library cannot bring a runtime
// of its own, because it must see its caller's exceptions.
#include <cxxabi.h>

#include <exception>

// NOLINTNEXTLINE(bugprone-reserved-identifier, readability-identifier-naming)
extern "C" [[noreturn]] void __cxa_call_terminate(void* exception) noexcept {
    if (exception != nullptr)
        abi::__cxa_begin_catch(exception);  // so that the terminate handler can name it
    std::terminate();
}
