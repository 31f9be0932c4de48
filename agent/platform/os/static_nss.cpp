// Linked only into the static programs. Restricts name lookups to the sources that glibc has built
// in. Any other source in /etc/nsswitch.conf would load the host's C library into a program that
// has its own, which crashes.
#include <nss.h>

namespace {

[[gnu::constructor]] void use_built_in_name_sources() {
    __nss_configure_lookup("passwd", "files");
    __nss_configure_lookup("group", "files");
    __nss_configure_lookup("services", "files");
    __nss_configure_lookup("protocols", "files");
    __nss_configure_lookup("hosts", "files dns");
}

}  // namespace
