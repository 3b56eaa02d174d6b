// Part of baton/themisdb.hpp, not an interface of its own: captures the message of an exception that a task throws.
//
// ThemisDB releases the lock in a destructor, before anything catches the exception. C++ gives no access to an
// exception during stack unwinding, so the message has to be saved where the task is called.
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

// The message of the exception that a task of this thread's job has thrown, if any. It can be thread-local because the
// same thread acquires the lock, runs the tasks and releases the lock.
inline std::optional<std::string> &thrownMessage()
{
    static thread_local std::optional<std::string> message;
    return message;
}

// Returns the message of the current exception, and rethrows one of an unknown type. Call it only in a catch block.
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

// Implements themis::maintenance::IMaintenanceTaskHandler by calling another handler. It saves the message of an
// exception in thrownMessage, and rethrows the exception unchanged.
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
            thrownMessage() = "a task threw an exception of an unknown type"; // kept if describeException rethrows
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

// Never defined. It only serves to deduce the interface type that registerTaskHandler takes.
template <class Result, class Class, class TaskType, class Pointer>
typename std::decay_t<Pointer>::element_type *handlerInterfaceOf(Result (Class::*)(TaskType, Pointer));

template <class Orchestrator>
using HandlerInterface = std::remove_pointer_t<decltype(handlerInterfaceOf(&Orchestrator::registerTaskHandler))>;

} // namespace baton::themisdb::detail

#endif
