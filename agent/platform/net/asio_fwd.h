// Forward declarations that let headers avoid including Asio. Including it adds about three seconds
// to the compilation of a source file.
#pragma once

namespace asio {
class io_context;
}  // namespace asio
