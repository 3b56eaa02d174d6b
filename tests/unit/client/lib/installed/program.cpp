// Built against an installed libbaton, as a user would.
#include <baton.hpp>
#include <iostream>

int main()
{
    baton::Options options;
    options.timeoutMs = 100;
    baton::DistributedLock lock("http://127.0.0.1:1", "a", options);
    if (!lock.tryAcquire("s", 60000) && baton::DistributedLock::lastResult().status == BATON_UNAVAILABLE) {
        std::cout << "lock service unavailable\n";
    }
}
