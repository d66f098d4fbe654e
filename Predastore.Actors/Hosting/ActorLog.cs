using Akka.Actor;
using Akka.Dispatch;
using Akka.Event;
using Akka.Hosting.Logging;
using Microsoft.Extensions.Logging;
using Predastore.Shards.Caching;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace Predastore.Actors.Hosting;

/// <summary>
/// Passes the log lines of actors to the node's loggers, under the name of the class that wrote them. Our own lines keep their level. Akka's lines
/// help developers more than operators, and <c>TopologyActor</c> reports membership, so Akka's information becomes debug output. Akka's warnings and
/// errors lose their stack, unless it shows a bug, and are limited to a few a minute: somebody who probes the control port must not fill the disk with them.
/// </summary>
internal sealed class ActorLog : ActorBase, IRequiresMessageQueue<ILoggerMessageQueueSemantics>
{
    private const string MessageReader = "Akka.Remote.EndpointReader";
    private const string ConnectionClosed = "Akka.Remote.EndpointDisassociatedException";
    private const string OwnPrefix = "Predastore.";
    private const int SourcesMax = 256, ActorEvent = 6;
    private readonly BoundedCache<string, (ILogger, LineBudget)> _sources = new(SourcesMax);
    private readonly ILoggerFactory _factory =
        Context.System.Settings.Setup.Get<LoggerFactorySetup>().Value.LoggerFactory;

    /// <summary>Whether a class of ours says it, not one of Akka.</summary>
    public static bool IsOwn(LogEvent line) => line.LogClass.FullName?.StartsWith(OwnPrefix, StringComparison.Ordinal) == true;

    protected override bool Receive(object message)
    {
        switch (message)
        {
            case InitializeLogger:
                Sender.Tell(new LoggerInitialized());
                return true;
            case LogEvent line:
                Write(line);
                return true;
            default:
                return false;
        }
    }

    private void Write(LogEvent line)
    {
        string name = line.LogClass.FullName ?? line.LogClass.Name;
        bool own = IsOwn(line);
        (ILogger log, LineBudget budget) = _sources.GetOrAdd(name, SourceOf, name);
        LogLevel level = own ? OwnLevel(line.LogLevel()) : AkkaLevel(line, HasLeftCluster);
        if (!log.IsEnabled(level))
            return;
        string text = line.Message.ToString() ?? "";
        if (own)
        {
            // A warning says in its text what happened; a stack is for what nobody expected.
            Pass(text, level >= LogLevel.Error || log.IsEnabled(LogLevel.Debug) ? line.Cause : null);
            return;
        }

        int dropped = 0;
        if (level >= LogLevel.Warning && !budget.TryTake(out dropped))
            return;
        if (log.IsEnabled(LogLevel.Debug))
        {
            Pass(text, line.Cause);
            return;
        }

        text = FirstLine(text);
        if (line.Cause is { } cause)
            text += ": " + FirstLine(cause.GetBaseException().Message);
        Pass(dropped == 0 ? text : $"{text} ({dropped} earlier lines of this class were suppressed)",
            IsDefect(line.Cause) ? line.Cause : null);

        void Pass(string whole, Exception? shown)
        {
            var parts = line.Message as LogMessage;
            string? template = own ? parts?.Format ?? whole : null;
            var state = new ActorLine(whole, template, parts?.Parameters() ?? [], line.Cause);
            log.Log(level, ActorEvent, state, shown, static (entry, _) => entry.Text);
        }
    }

    // No fault of a disk or a network explains these, and their messages do not say where they come from.
    private static bool IsDefect(Exception? cause) => cause?.GetBaseException()
        is NullReferenceException or IndexOutOfRangeException or InvalidCastException or KeyNotFoundException;

    private static bool HasLeftCluster()
        => Context.System.TryGetExtension(out Akka.Cluster.Cluster cluster) && cluster.IsTerminated;

    private (ILogger, LineBudget) SourceOf(string name) => (_factory.CreateLogger(name), new LineBudget(TimeProvider.System));

    private static LogLevel OwnLevel(Akka.Event.LogLevel level) => level switch
    {
        Akka.Event.LogLevel.DebugLevel => LogLevel.Debug,
        Akka.Event.LogLevel.InfoLevel => LogLevel.Information,
        Akka.Event.LogLevel.WarningLevel => LogLevel.Warning,
        _ => LogLevel.Error,
    };

    /// <summary>The level at which a line of Akka is written.</summary>
    internal static LogLevel AkkaLevel(LogEvent line, Func<bool> hasLeftCluster) => line.LogLevel() switch
    {
        // Akka has dropped a message that it could not read, because its sender runs another version.
        Akka.Event.LogLevel.WarningLevel when line.LogClass.FullName == MessageReader => LogLevel.Warning,

        // Another node has closed its connection, as each one does that stops.
        _ when line.Cause?.GetType().FullName == ConnectionClosed => LogLevel.Debug,

        // The node stops so soon after its start that some actors of the cluster begin too late.
        _ when line.Cause is ActorInitializationException && hasLeftCluster() => LogLevel.Debug,
        Akka.Event.LogLevel.DebugLevel => LogLevel.Trace,
        Akka.Event.LogLevel.InfoLevel or Akka.Event.LogLevel.WarningLevel => LogLevel.Debug,
        _ => LogLevel.Warning,
    };

    private static string FirstLine(string text)
    {
        int end = text.AsSpan().IndexOfAny('\r', '\n');
        return end < 0 ? text : text[..end];
    }
}
