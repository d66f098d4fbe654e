using Predastore.Actors.Client;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Events;

/// <summary>Says which targets are paused since a restore.</summary>
public static class EventPause
{
    /// <summary>One line for the status; none if no target is paused, or this node does not lead.</summary>
    public static IEnumerable<string> Warnings(ILeaderRows rows)
    {
        string[] names =
        [
            .. (rows.Ask(new Query { ListOutboxes = new ListOutboxes() })?.Outboxes ?? [])
                .Where(state => state is { Outbox.IsPaused: true, Target: not null }).Select(state => state.Target.Name),
        ];
        return names.Length == 0 ? []
            : [$"The event targets {string.Join(", ", names)} have been paused since the restore: "
                + "run 's3d admin events resume'."];
    }
}
