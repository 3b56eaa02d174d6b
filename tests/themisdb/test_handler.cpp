// registerTaskHandler with a compiler that has std::stop_token. node.cpp is C++17, and so has none.
#include <baton/themisdb.hpp>

#include <csetjmp>
#include <cstdarg>
extern "C" {
#include <cmocka.h>
}

namespace
{

enum class TaskType { COMPACTION };

// The handler interface of a ThemisDB that passes no stop token.
struct PlainInterface {
    virtual ~PlainInterface() = default;
    virtual std::string execute(const std::string &jobId, TaskType type) = 0;
    virtual std::string handlerName() const = 0;
};

struct StoppableInterface : PlainInterface {
    using PlainInterface::execute;

    virtual std::string execute(const std::string &jobId, TaskType type, std::stop_token)
    {
        return execute(jobId, type);
    }
};

template <class Interface> struct Orchestrator {
    std::shared_ptr<Interface> handler;

    void registerTaskHandler(TaskType, std::shared_ptr<Interface> given)
    {
        handler = std::move(given);
    }
};

template <class Interface> struct PlainHandler : Interface {
    using Interface::execute;

    std::string execute(const std::string &jobId, TaskType) override
    {
        return "ran " + jobId;
    }
    std::string handlerName() const override
    {
        return "test";
    }
};

struct StoppableHandler : PlainHandler<StoppableInterface> {
    using PlainHandler::execute;

    std::string execute(const std::string &jobId, TaskType type, std::stop_token stop) override
    {
        if (stop.stop_requested()) {
            throw std::runtime_error("stopped");
        }
        return execute(jobId, type);
    }
};

template <class Interface> std::shared_ptr<Interface> registered(std::shared_ptr<Interface> handler)
{
    Orchestrator<Interface> orchestrator;
    baton::themisdb::registerTaskHandler(orchestrator, TaskType::COMPACTION, std::move(handler));
    return orchestrator.handler;
}

void a_handler_gets_the_stop_token(void **)
{
    const auto handler = registered<StoppableInterface>(std::make_shared<StoppableHandler>());
    std::stop_source source;
    assert_true(handler->execute("job", TaskType::COMPACTION, source.get_token()) == "ran job");
    source.request_stop();
    try {
        handler->execute("job", TaskType::COMPACTION, source.get_token());
    } catch (const std::runtime_error &) {
        assert_true(baton::themisdb::detail::thrownType() == "std::runtime_error");
        return;
    }
    fail_msg("the handler didn't see the stop");
}

void a_handler_may_ignore_the_stop_token(void **)
{
    const auto handler = registered<StoppableInterface>(std::make_shared<PlainHandler<StoppableInterface>>());
    assert_true(handler->execute("job", TaskType::COMPACTION, std::stop_token()) == "ran job");
}

void the_interface_may_lack_the_stop_token(void **)
{
    const auto handler = registered<PlainInterface>(std::make_shared<PlainHandler<PlainInterface>>());
    assert_true(handler->execute("job", TaskType::COMPACTION) == "ran job");
}

} // namespace

int main()
{
    const CMUnitTest tests[] = {
        cmocka_unit_test(a_handler_gets_the_stop_token),
        cmocka_unit_test(a_handler_may_ignore_the_stop_token),
        cmocka_unit_test(the_interface_may_lack_the_stop_token),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
