#include "agent/hooks/batch.h"

#include <algorithm>

namespace muster::hooks {

namespace {

Together& append(std::vector<Together>& calls, const Gathered& item, std::size_t from,
                 std::size_t most) {
    const auto found = std::find_if(
        calls.begin() + static_cast<std::ptrdiff_t>(from), calls.end(),
        [&](const Together& call) { return call.kind == item.kind && call.items.size() < most; });
    Together& call = found != calls.end() ? *found : calls.emplace_back(Together{item.kind, {}});
    call.items.push_back(item);
    return call;
}

}  // namespace

std::vector<Together> calls_in_order(const std::vector<Gathered>& gathered) {
    std::vector<Together> calls;
    std::map<Bytes, std::size_t> next;  // per name: the first call that may take its next change
    for (const Gathered& item : gathered) {
        const Together& call = append(calls, item, next[item.name], most_together);
        next[item.name] = static_cast<std::size_t>(&call - calls.data());
    }
    return calls;
}

std::vector<Together> calls_as_serf(const std::vector<Gathered>& gathered,
                                    std::map<Bytes, history::Kind>& told,
                                    std::vector<std::uint64_t>& left_out) {
    struct Course {
        std::uint64_t last = 0;
        history::Kind first{};
        bool turned = false;  // the member has events of several kinds
    };
    std::map<Bytes, Course> courses;
    for (const Gathered& item : gathered) {
        Course& course = courses.try_emplace(item.name, Course{0, item.kind}).first->second;
        course.last = item.seq;
        course.turned = course.turned || item.kind != course.first;
    }
    std::vector<Together> calls;
    for (const Gathered& item : gathered) {
        const Course& course = courses[item.name];
        const auto before = told.find(item.name);
        const bool back = course.turned && before != told.end() && before->second == item.kind &&
                          item.kind != history::Kind::MemberUpdate;
        if (course.last != item.seq || back) {
            left_out.push_back(item.seq);
            continue;
        }
        append(calls, item, 0, gathered.size());
        if (item.kind == history::Kind::MemberReap)
            told.erase(item.name);
        else
            told[item.name] = item.kind;
    }
    return calls;
}

}  // namespace muster::hooks
