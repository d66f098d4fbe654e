using System.IO.Pipelines;

namespace Predastore.Shards.Protocol;

/// <summary>
/// Decides where code that waits for an answer continues: on the thread pool, so that it does not delay the thread that answers. A simulation
/// continues on the answering thread, because it has only one.
/// </summary>
public static class AnswerOptions
{
    [ThreadStatic]
    private static bool s_inline;

    /// <summary>Options for the task of an answer that is made on this thread.</summary>
    public static TaskCreationOptions Current
        => s_inline ? TaskCreationOptions.None : TaskCreationOptions.RunContinuationsAsynchronously;

    /// <summary>The same for both ends of a pipe.</summary>
    public static PipeScheduler Scheduler => s_inline ? PipeScheduler.Inline : PipeScheduler.ThreadPool;

    /// <summary>Sets that answers made on this thread are continued by whoever gives them.</summary>
    internal static void SetInline(bool inline) => s_inline = inline;
}
