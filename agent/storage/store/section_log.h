// SectionLog encodes format 2 of a DataFile, to which sections can be appended. Pure.
//
// The file is a series of frames. Each has the line `MAGIC 2 ID SIZE CHECKSUM`, and then a section
// of that size. ID is the first section's checksum, so that no section looks like a further frame.
#pragma once

#include <cstddef>
#include <optional>

#include "swim/base/bytes.h"

namespace muster::store {

class SectionLog {
public:
    // Returns true if `content` claims to have this format.
    static bool is_log(BytesView magic, BytesView content);
    // Returns the sections in one piece, or nullopt if the log is damaged. The last frame is left
    // out if it is not intact, because a crash can interrupt an append.
    static std::optional<Bytes> read(BytesView magic, BytesView content);

    // Makes an empty log. REQUIRES: the first call of add() gets `first_section`.
    SectionLog(BytesView magic, BytesView first_section);

    // Returns the bytes to append to the file.
    Bytes add(BytesView section);
    std::size_t size() const { return size_; }
    // Returns false if the section would take the file beyond `max_size`, or beyond about twice its
    // first size. Rewriting it then costs no more than the appends before.
    bool has_room(BytesView section, std::size_t max_size) const;

private:
    Bytes frame_start_;
    std::size_t first_size_;
    std::size_t size_ = 0;
};

}  // namespace muster::store
