// Part of baton/themisdb.hpp, not an interface of its own: which of a node's jobs may wait for their turn.
//
// A waiting job occupies one of the few slots of ThemisDB's scheduler, which all its tasks share. So only a limited
// number of jobs may wait, the oldest first. A halted round can last for days, so a job whose round is halted gives up
// its place to one whose round advances.
#ifndef BATON_THEMISDB_WAITERS_HPP
#define BATON_THEMISDB_WAITERS_HPP

#include <cstdint>
#include <list>
#include <mutex>

namespace baton::themisdb::detail
{

class Waiters
{
  public:
    explicit Waiters(std::uint64_t places) : places_(places)
    {
    }

    // One job, for as long as it waits for its turn. It doesn't displace an older job until a response shows that its
    // own round advances.
    class Waiter
    {
      public:
        explicit Waiter(Waiters &all) : all_(all)
        {
            const std::lock_guard<std::mutex> guard(all_.mutex_);
            all_.oldestFirst_.push_back(this);
        }

        ~Waiter()
        {
            const std::lock_guard<std::mutex> guard(all_.mutex_);
            all_.oldestFirst_.remove(this);
        }

        Waiter(const Waiter &) = delete;
        Waiter &operator=(const Waiter &) = delete;

        void setAdvancing(bool isAdvancing)
        {
            const std::lock_guard<std::mutex> guard(all_.mutex_);
            isAdvancing_ = isAdvancing;
        }

        bool hasPlace() const
        {
            const std::lock_guard<std::mutex> guard(all_.mutex_);
            std::uint64_t ahead = 0;
            bool isOlder = true;
            for (const Waiter *other : all_.oldestFirst_) {
                isOlder = isOlder && other != this;
                ahead += (other->isAdvancing_ == isAdvancing_ ? isOlder : other->isAdvancing_) ? 1 : 0;
            }
            return ahead < all_.places_;
        }

      private:
        Waiters &all_;
        bool isAdvancing_ = false;
    };

  private:
    const std::uint64_t places_;
    std::mutex mutex_; // guards the list and its waiters
    std::list<const Waiter *> oldestFirst_;
};

} // namespace baton::themisdb::detail

#endif
