#include "agent/core/election/annex_transfer.h"

#include <algorithm>
#include <utility>

#include "agent/core/election/field_codec.h"

namespace muster::election {

namespace {

constexpr std::size_t max_recent_annexes = 8;
constexpr std::size_t max_transfers = 32;  // in each direction; more than all voters and spares
constexpr Duration transfer_lifetime = std::chrono::seconds(10);
constexpr Duration page_retry_interval = std::chrono::milliseconds(50);
// A download gives way to that of another annex after this long without a page.
constexpr Duration first_page_timeout = std::chrono::milliseconds(250);
constexpr Duration next_page_timeout = std::chrono::seconds(1);

}  // namespace

void AnnexTransfer::set_own(TimePoint now, const AnnexPtr& annex) {
    if (own_ == annex)
        return;
    if (own_)
        remember(now, own_);
    own_ = newest_ = annex;
}

void AnnexTransfer::remember(TimePoint now, const AnnexPtr& annex) {
    std::erase_if(recent_, [&](const Recent& each) { return each.annex->hash() == annex->hash(); });
    if (recent_.size() == max_recent_annexes)
        recent_.erase(recent_.begin());
    recent_.push_back({annex, now});
}

AnnexPtr AnnexTransfer::find(std::uint64_t hash) const {
    if (own_ && own_->hash() == hash)
        return own_;
    for (const Recent& each : recent_)
        if (each.annex->hash() == hash)
            return each.annex;
    for (const auto& [peer, upload] : uploads_)
        if (upload.annex->hash() == hash)
            return upload.annex;
    return nullptr;
}

void AnnexTransfer::expire(TimePoint now) {
    if (recent_.empty() && uploads_.empty() && downloads_.empty())
        return;
    const auto is_old = [now](const auto& each) { return now - each.used_at > transfer_lifetime; };
    std::erase_if(recent_, is_old);
    std::erase_if(uploads_, [&](const auto& each) { return is_old(each.second); });
    std::erase_if(downloads_, [&](const auto& each) { return is_old(each.second); });
}

// ---- Uploads ----

std::vector<AnnexPage> AnnexTransfer::serve(TimePoint now, VoterId to,
                                            const AnnexRequest& request) {
    const AnnexPtr annex = find(request.hash);
    if (!annex || (uploads_.size() >= max_transfers && !uploads_.contains(to)))
        return {};
    const AnnexPtr base = request.base ? find(*request.base) : nullptr;
    Upload& upload = uploads_[to];
    if (upload.annex != annex || upload.base != request.base) {
        upload = {annex, request.base, base ? base->diff(*annex) : Bytes(), now};
        if (upload.patch.size() >= annex->bytes().size())
            upload.patch.clear();
    }
    upload.used_at = now;
    const bool is_patch = !upload.patch.empty();
    const Bytes& bytes = is_patch ? upload.patch : annex->bytes();
    const auto total = static_cast<std::uint32_t>((bytes.size() - 1) / annex_page_size + 1);
    const auto page_at = [&](std::uint32_t index) {
        return AnnexPage{request.hash,
                         is_patch ? request.base : std::nullopt,
                         index,
                         total,
                         {bytes.substr(index * annex_page_size, annex_page_size)}};
    };
    std::vector<AnnexPage> pages;
    for (const std::uint32_t index : request.pages)
        if (index < total)
            pages.push_back(page_at(index));
    // The requester began with the whole annex, and must learn that it now gets a patch.
    if (pages.empty())
        pages.push_back(page_at(0));
    return pages;
}

// ---- Downloads ----

std::optional<AnnexRequest> AnnexTransfer::fetch(TimePoint now, std::uint64_t hash,
                                                 const Message& cause) {
    if (downloads_.size() >= max_transfers && !downloads_.contains(cause.header.from))
        return std::nullopt;
    const auto [found, is_new] = downloads_.try_emplace(cause.header.from);
    Download& download = found->second;
    const Duration timeout = download.pages.empty() ? first_page_timeout : next_page_timeout;
    if (is_new || (download.hash != hash && now - download.progressed_at >= timeout)) {
        download = {hash, newest_, cause, false, {}, 0, now, now};
        return request_pages(now, download);
    }
    if (download.hash == hash)
        download.cause = cause;
    if (now - download.used_at < page_retry_interval)
        return std::nullopt;
    return request_pages(now, download);
}

// Continues after the last request and then wraps around, so that pages which are merely late are
// not requested again.
AnnexRequest AnnexTransfer::request_pages(TimePoint now, Download& download) {
    AnnexRequest request;
    request.hash = download.hash;
    if (download.base)
        request.base = download.base->hash();
    const auto total = static_cast<std::uint32_t>(download.pages.size());
    if (total == 0)
        request.pages.push_back(0);
    for (std::uint32_t i = 1; i <= total && request.pages.size() < max_list_size; ++i) {
        const std::uint32_t index = (download.last_requested + i) % total;
        if (download.pages[index].empty())
            request.pages.push_back(index);
    }
    download.last_requested = request.pages.back();
    download.used_at = now;
    return request;
}

AnnexTransfer::Progress AnnexTransfer::on_page(TimePoint now, VoterId from, const AnnexPage& page) {
    const auto found = downloads_.find(from);
    if (found == downloads_.end() || found->second.hash != page.hash)
        return {};
    Download& download = found->second;
    if (page.base && (!download.base || download.base->hash() != *page.base))
        return {};
    // A sender that restarts forgets the base, and continues with the whole annex.
    if (download.pages.size() != page.total || download.is_patch != page.base.has_value()) {
        download.pages.assign(page.total, {});
        download.is_patch = page.base.has_value();
    }
    if (!download.pages[page.index].empty())
        return {};
    download.pages[page.index] = page.data.bytes;
    download.progressed_at = now;
    if (std::ranges::contains(download.pages, Bytes())) {
        return page.index == download.last_requested ? Progress{request_pages(now, download)}
                                                     : Progress{};
    }
    Progress progress;
    if (const AnnexPtr annex = assemble(download)) {
        remember(now, annex);
        newest_ = annex;
        progress.unblocked = std::move(download.cause);
    }
    std::erase_if(downloads_, [&page](const auto& each) { return each.second.hash == page.hash; });
    return progress;
}

AnnexPtr AnnexTransfer::assemble(const Download& download) {
    Bytes bytes;
    for (const Bytes& page : download.pages)
        bytes += page;
    return download.is_patch ? download.base->patched(bytes, download.hash)
                             : Annex::decode(bytes, download.hash);
}

bool AnnexTransfer::blocks_record_after(Key key) const {
    return std::ranges::any_of(downloads_, [key](const auto& each) {
        const Record* record = record_in(each.second.cause.body);
        return record != nullptr && record->key > key;
    });
}

}  // namespace muster::election
