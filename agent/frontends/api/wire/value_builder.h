// ValueBuilder builds a Value from the events of the msgpack or JSON parser. A method returns false
// if a limit is exceeded, and the parser must then stop.
#pragma once

#include <utility>
#include <vector>

#include "agent/frontends/api/wire/value.h"

namespace muster::api {

class ValueBuilder {
public:
    explicit ValueBuilder(const ValueLimits& limits) : limits_(limits) {}

    bool begin_map() { return open(Value(Value::Map())); }
    bool begin_list() { return open(Value(Value::List())); }
    // REQUIRES: inside a container.
    bool end() {
        open_.pop_back();
        return true;
    }
    // Sets the key of the next field. REQUIRES: inside a map.
    void key(BytesView text) { open_.back()->map()->push_back({Bytes(text), Value()}); }
    bool put(Value value) { return place(std::move(value)) != nullptr; }

    bool exceeded() const { return exceeded_; }
    Value take() { return std::move(root_); }

private:
    // Stores the value and returns its address, or null if there are too many values. The address
    // of a container is stable while it is open, because its parent does not grow until it ends.
    Value* place(Value value) {
        if (++count_ > limits_.values) {
            exceeded_ = true;
            return nullptr;
        }
        if (open_.empty()) {
            root_ = std::move(value);
            return &root_;
        }
        if (Value::List* list = open_.back()->list()) {
            list->push_back(std::move(value));
            return &list->back();
        }
        Value& slot = open_.back()->map()->back().value;
        slot = std::move(value);
        return &slot;
    }

    bool open(Value container) {
        if (open_.size() >= limits_.depth) {
            exceeded_ = true;
            return false;
        }
        Value* placed = place(std::move(container));
        if (placed != nullptr)
            open_.push_back(placed);
        return placed != nullptr;
    }

    ValueLimits limits_;
    Value root_;
    std::vector<Value*> open_;
    std::size_t count_ = 0;
    bool exceeded_ = false;
};

}  // namespace muster::api
