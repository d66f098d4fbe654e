using Predastore.Actors.Metadata;

namespace Predastore.Actors.Client;

/// <summary>The metadata, for work that only the leader of the group does. For a moment two nodes may both believe that they lead. Thread-safe.</summary>
public interface ILeaderRows
{
    /// <summary>Called when an outbox has changed. It must return at once.</summary>
    event Action OutboxChanged;

    /// <summary>
    /// Answers from the committed rows of this node, and asks no other. Null unless this node leads, it has applied the commands
    /// of earlier leaders, and feature level 2 is in force.
    /// </summary>
    QueryResult? Ask(Query query);

    /// <summary>Proposes a command once. It must do no harm if it is applied late or twice.</summary>
    /// <exception cref="StoreException">The metadata group does not answer.</exception>
    Task<CommandResult> ProposeAsync(Command command, CancellationToken cancel);
}
