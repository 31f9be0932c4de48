#include "agent/features/locks/table.h"

#include <algorithm>

#include "swim/base/assert.h"

namespace muster::locks {

void RecentIds::add(Id id) {
    constexpr std::size_t capacity = 1024;
    if (!ids_.insert(id).second)
        return;
    order_.push_back(id);
    if (order_.size() > capacity) {
        ids_.erase(order_.front());
        order_.pop_front();
    }
}

std::optional<std::uint64_t> Client::age_ms(TimePoint now) const {
    if (!since)
        return std::nullopt;
    return static_cast<std::uint64_t>((now - *since) / std::chrono::milliseconds(1));
}

TableEntry Client::to_table_entry(TimePoint now, const Bytes& name, std::uint32_t left_ms) const {
    return {name,  peer.member, id,      limit,       ttl_ms, place,
            token, slot,        left_ms, age_ms(now), revoked};
}

Table::Lock* Table::find(BytesView name) {
    const auto found = locks_.find(name);
    return found == locks_.end() ? nullptr : &found->second;
}

Client* Table::find(BytesView name, Id id) {
    if (Lock* lock = find(name)) {
        for (std::vector<Client>* clients : {&lock->holders, &lock->waiters}) {
            for (Client& client : *clients)
                if (client.id == id)
                    return &client;
        }
    }
    return nullptr;
}

const Client* Table::in_slot(BytesView name, std::uint32_t slot) {
    if (const Lock* lock = find(name)) {
        for (const Client& holder : lock->holders)
            if (holder.slot == slot)
                return &holder;
    }
    return nullptr;
}

Client* Table::with_token(BytesView name, Token token) {
    if (Lock* lock = find(name)) {
        for (Client& holder : lock->holders)
            if (holder.token == token)
                return &holder;
    }
    return nullptr;
}

Client& Table::add(const Bytes& name, Client client) {
    MUSTER_ASSERT(client.token == 0 || in_slot(name, client.slot) == nullptr);
    next_expiry_ = std::min(next_expiry(), client.expires);
    ++size_;
    touch(name, client);
    Lock& lock = locks_[name];
    std::vector<Client>& clients = client.token != 0 ? lock.holders : lock.waiters;
    const auto position =
        std::ranges::upper_bound(clients, client, [](const Client& a, const Client& b) {
            return a.token != 0 ? a.slot < b.slot : a.place < b.place;
        });
    return *clients.insert(position, std::move(client));
}

void Table::remove(BytesView name, Id id) {
    const auto found = locks_.find(name);
    if (found == locks_.end())
        return;
    if (const Client* client = find(name, id))
        record({found->first, *client, /*removed=*/true});
    Lock& lock = found->second;
    const auto matches = [id](const Client& client) { return client.id == id; };
    size_ -= std::erase_if(lock.holders, matches) + std::erase_if(lock.waiters, matches);
    if (lock.holders.empty() && lock.waiters.empty())
        locks_.erase(found);
}

std::size_t Table::expire(TimePoint now) {
    next_expiry_ = never;
    std::size_t holders = 0;
    for (auto& [name, lock] : locks_) {
        const auto has_expired = [this, now, &lock_name = name](const Client& client) {
            if (now < client.expires)
                next_expiry_ = std::min(next_expiry_, client.expires);
            else
                record({lock_name, client, /*removed=*/true});
            return now >= client.expires;
        };
        holders += std::erase_if(lock.holders, has_expired);
        size_ -= std::erase_if(lock.waiters, has_expired);
    }
    size_ -= holders;
    std::erase_if(locks_, [](const auto& each) {
        return each.second.holders.empty() && each.second.waiters.empty();
    });
    return holders;
}

void Table::touch(const Bytes& name, Client& client) {
    record({name, client});
    client.change = last_change_;
}

void Table::touch_all() {
    changes_.clear();
    ++last_change_;
}

// Consecutive changes of one client count as one, so a free lock is granted in a single change.
void Table::record(Change change) {
    if (changes_.empty() || changes_.back().client.id != change.client.id ||
        changes_.back().name != change.name) {
        changes_.emplace_back();
        ++last_change_;
    }
    changes_.back() = std::move(change);
}

void Table::check() const {
    std::size_t entries = 0;
    std::vector<Id> ids;
    for (const auto& [name, lock] : locks_) {
        ids.clear();
        const Client* previous = nullptr;
        for (const Client& holder : lock.holders) {
            // The order is strict, so each holder has a slot of its own.
            MUSTER_ASSERT(previous == nullptr || previous->slot < holder.slot);
            MUSTER_ASSERT(holder.token != 0 && holder.slot < max_limit);
            previous = &holder;
        }
        previous = nullptr;
        for (const Client& waiter : lock.waiters) {
            MUSTER_ASSERT(previous == nullptr || previous->place <= waiter.place);
            MUSTER_ASSERT(waiter.token == 0);
            previous = &waiter;
        }
        for (const std::vector<Client>* clients : {&lock.holders, &lock.waiters}) {
            for (const Client& client : *clients) {
                MUSTER_ASSERT(client.expires >= next_expiry_ && client.change <= last_change_);
                ids.push_back(client.id);
            }
        }
        std::ranges::sort(ids);
        MUSTER_ASSERT(!ids.empty() && std::ranges::adjacent_find(ids) == ids.end());
        entries += ids.size();
    }
    MUSTER_ASSERT(entries == size_);
}

}  // namespace muster::locks
