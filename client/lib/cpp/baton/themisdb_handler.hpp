// Part of baton/themisdb.hpp, not an interface of its own: the message of a task's exception.
//
// ThemisDB doesn't catch the exception before it releases the lock, which it does in a destructor. C++ gives no access to an
// exception while it unwinds the stack, so the message has to be noted where the task is called.
#ifndef BATON_THEMISDB_HANDLER_HPP
#define BATON_THEMISDB_HANDLER_HPP

#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

namespace baton::themisdb::detail
{

// What a task of this thread's job has thrown. One thread acquires the lock, runs the tasks and releases it.
inline std::optional<std::string> &thrownMessage()
{
    static thread_local std::optional<std::string> message;
    return message;
}

// Only for use in a catch block.
inline std::string describeException()
{
    try {
        throw;
    } catch (const std::exception &error) {
        return error.what();
    } catch (const std::string &text) {
        return text;
    } catch (const char *text) {
        return text;
    }
}

// Implements themis::maintenance::IMaintenanceTaskHandler by calling another handler. Exceptions pass through unchanged.
template <class Interface, class TaskType> class Handler final : public Interface
{
  public:
    using Result = decltype(std::declval<Interface &>().execute(std::string(), std::declval<TaskType>()));

    explicit Handler(std::shared_ptr<Interface> inner) : inner_(std::move(inner))
    {
    }

    Result execute(const std::string &jobId, TaskType type) override
    {
        try {
            return inner_->execute(jobId, type);
        } catch (...) {
            thrownMessage() = "a task threw an exception of an unknown type"; // stays if the next line throws it on
            thrownMessage() = describeException();
            throw;
        }
    }

    std::string handlerName() const override
    {
        return inner_->handlerName();
    }

  private:
    const std::shared_ptr<Interface> inner_;
};

// Declared only, to name the interface that registerTaskHandler takes.
template <class Result, class Class, class TaskType, class Pointer>
typename std::decay_t<Pointer>::element_type *handlerInterfaceOf(Result (Class::*)(TaskType, Pointer));

template <class Orchestrator>
using HandlerInterface = std::remove_pointer_t<decltype(handlerInterfaceOf(&Orchestrator::registerTaskHandler))>;

} // namespace baton::themisdb::detail

#endif
