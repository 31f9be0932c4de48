// The compiled part of fmt, so that other sources need only <fmt/core.h>. Debian ships it only as a
// shared library, which would load the shared C++ runtime.
#include <fmt/format-inl.h>

// fmt's headers expect the library to instantiate these templates.
namespace fmt::detail {
template void vformat_to(buffer<char>&, string_view, format_args, locale_ref);
template char decimal_point_impl<char>(locale_ref);
template thousands_sep_result<char> thousands_sep_impl<char>(locale_ref);
template std::locale locale_ref::get<std::locale>() const;
template dragonbox::decimal_fp<float> dragonbox::to_decimal(float) noexcept;
template dragonbox::decimal_fp<double> dragonbox::to_decimal(double) noexcept;
}  // namespace fmt::detail
