// Holds either a value or an error. The interface follows std::expected, which is not available in
// C++20 with g++ 12.
//
// Use it for invalid external input, such as bytes from a peer or text from a user. Internal bugs
// are assertions instead, and code that performs I/O reports system failures as std::error_code.
#pragma once

#include <string>
#include <utility>
#include <variant>

namespace muster {

// A human-readable message that states what went wrong and what was affected.
struct Error {
    std::string text;
};

template <class T>
class [[nodiscard]] Result {
public:
    Result(T value) : state_(std::in_place_index<0>, std::move(value)) {}      // NOLINT: implicit
    Result(Error error) : state_(std::in_place_index<1>, std::move(error)) {}  // NOLINT: implicit

    bool has_value() const { return state_.index() == 0; }
    explicit operator bool() const { return has_value(); }

    // REQUIRES: has_value()
    T& operator*() & { return std::get<0>(state_); }
    const T& operator*() const& { return std::get<0>(state_); }
    T&& operator*() && { return std::get<0>(std::move(state_)); }
    T* operator->() { return &std::get<0>(state_); }
    const T* operator->() const { return &std::get<0>(state_); }

    // REQUIRES: !has_value()
    const Error& error() const { return std::get<1>(state_); }

private:
    std::variant<T, Error> state_;
};

}  // namespace muster
