#include "agent/platform/net/address_notifications.h"

#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <sys/socket.h>

#include <cerrno>

namespace muster::net {

os::Descriptor open_address_notifications() {
    os::Descriptor notifications(
        ::socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_ROUTE));
    sockaddr_nl groups{};
    groups.nl_family = AF_NETLINK;
    groups.nl_groups = RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR | RTMGRP_LINK;
    if (!notifications || ::bind(notifications.get(), reinterpret_cast<const sockaddr*>(&groups),
                                 sizeof groups) != 0) {
        return {};
    }
    return notifications;
}

// Each call of recv() consumes a whole message. ENOBUFS reports that some were dropped.
void discard_address_notifications(const os::Descriptor& notifications) {
    char first_byte = 0;
    while (::recv(notifications.get(), &first_byte, 1, 0) >= 0 || errno == ENOBUFS) {
    }
}

}  // namespace muster::net
