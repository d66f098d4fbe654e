using System.Runtime.CompilerServices;
using Predastore.Actors.Metadata;
using static Predastore.Simulation.Tests.Raft.InvariantException;

namespace Predastore.Simulation.Tests.Replication;

/// <summary>No stream weakens a legal hold, a retention or a private ACL that a client of the target has set.</summary>
internal sealed class OwnProtection
{
    // It follows the states of the ledger, so a restore takes it back too.
    private readonly ConditionalWeakTable<SlotState, UpdateVersion> _set = [];

    public void Observe(Applied applied)
    {
        foreach ((Slot slot, SlotState? before, SlotState after) in applied.Changes)
        {
            if (before is not { IsLive: true })
                continue;
            UpdateVersion own = _set.TryGetValue(before, out UpdateVersion? known) ? known.Clone() : new UpdateVersion();
            if (applied.Command.UpdateVersion is { } update)
            {
                own.SetRetention = update.SetRetention is null ? own.SetRetention : null;
                own.MergeFrom(update);
            }

            VersionRow? row = after.IsLive && after.Row.Position.Equals(before.Row.Position) ? after.Row : null;
            if (row is not null)
                _set.Add(after, own);
            if (applied.Cause != Cause.Link)
                continue;
            string what = $"{slot} was {before}, and a link has made it {after}";
            Check(!own.LegalHold || row is { LegalHold: true }, $"The target has set a legal hold. {what}");
            Check(
                own.SetRetention is not { } retention || retention.UntilMs <= applied.Command.TimeMs
                    || (row?.Retention?.UntilMs >= retention.UntilMs && row.Retention.Mode >= retention.Mode),
                $"The target has set a retention. {what}");
            Check(own is not { HasAcl: true, Acl: "" } || row?.Attributes?.Acl is null or "", $"It was made private. {what}");
        }
    }
}
