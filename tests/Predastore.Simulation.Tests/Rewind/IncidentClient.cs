using Predastore.Actors.Metadata;
using static Predastore.Simulation.Tests.Raft.InvariantException;

namespace Predastore.Simulation.Tests.Rewind;

/// <summary>Lets one principal make a burst of changes among those of others, undoes the burst, and checks every key.</summary>
internal sealed class IncidentClient(RewindWorld world, ObjectClient client, RestoreClient restores)
{
    private static readonly KnownLimit OwnRecreation = new("incident-recreated-key");

    public void Run(BucketRow bucket)
    {
        if (world.Rows.Rewind(bucket.Id) is not { IsOn: true })
            return;
        var scope = new IncidentScope { FirstChange = world.Index + 1, Principal = "script" };
        HashSet<ulong> own = [];
        for (int changes = 2 + world.Random.Next(8); changes > 0; changes--)
        {
            (ulong before, world.Principal) = (world.Index, world.Random.Chance(750) ? scope.Principal : null);
            client.Change(bucket, client.AnyKey);
            if (world.Principal is not null && world.Index > before)
                own.Add(scope.LastChange = world.Index);
        }

        world.Principal = null;
        var point = new RewindPoint { BucketId = bucket.Id, BeforeChange = scope.FirstChange };
        var request = new StartRestore { Point = point, Mode = RestoreMode.Exact, Incident = scope };
        if (own.Count == 0
            || restores.RunAlone(request, new(point, bucket.Id, scope.FirstChange - 1)) is not { State: RestoreState.Done } job)
            return;
        var leftOut = world.LeftOut(job.Id).ToDictionary(one => one.Key, one => (KeyResult?)one.Result);
        foreach (KeyTimeline key in world.Model.KeysOf(bucket.Id))
            CheckKey(job, key, own, leftOut.GetValueOrDefault(key.Key));
    }

    private void CheckKey(RestoreRow job, KeyTimeline key, HashSet<ulong> own, KeyResult? leftOut)
    {
        ulong[] changes = [.. key.Changes.Where(index => index < job.Id).SkipWhile(index => !own.Contains(index))];
        string name = $"The undo #{job.Id} of {string.Join(',', own)} ({leftOut})";
        bool mayChange = changes.Length > 0
            && leftOut is null or KeyResult.Unprotected or KeyResult.Lost or KeyResult.VersionsLost;
        Check(mayChange || key.Changes.All(index => index < job.Id), $"{name} has changed {key}");
        if (changes.Length == 0)
        {
            Check(leftOut is null, $"{name} names the unrelated {key}");
            return;
        }

        (VersionState? wanted, VersionState? before) = (key.ObjectAt(changes[0] - 1), key.ObjectAt(job.Id - 1));
        string? now = key.ObjectAt(world.Index)?.Content;
        bool isReplaced = before?.Content != key.ObjectAt(changes.Last(own.Contains))?.Content;
        Check(!isReplaced || now == before?.Content, $"{name} has overwritten a later change of {key}");
        bool isLost = leftOut == KeyResult.Lost && wanted is not null && world.Rows.IsLost(wanted.Row);
        if (wanted is null || isLost || !changes.All(own.Contains))
            return;
        bool isRecreated = changes.Any(index => key.ObjectAt(index - 1) is null && key.ObjectAt(index) is not null)
            || changes.Any(index => key.At(index).Skip(1).ExceptBy(key.At(index - 1).Select(Order), Order).Any());
        bool isRenamedTo = leftOut == KeyResult.Renamed && world.Model.KeysOf(key.BucketId).Any(other => other != key
            && changes.Any(index => key.ObjectAt(index) is { } moved && other.ObjectAt(index - 1)?.Row.Etag == moved.Row.Etag));
        Check(
            now == wanted.Content || isRenamedTo || OwnRecreation.Allows(isRecreated && leftOut == KeyResult.Changed),
            $"{name} has not brought back {wanted} of {key}");
        world.Reached.Add("incident undone");

        static (ulong, uint) Order(VersionState version) => version.Order;
    }
}
