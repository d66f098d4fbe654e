using Predastore.Actors.Backups;
using Predastore.Actors.Backups.Repositories;
using Predastore.Actors.Metadata;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Protocol;
using Predastore.Shards;

namespace Predastore.Host.Restores;

/// <summary>Counts the outcomes of <c>s3d restore object</c>, and prints its warnings and summary.</summary>
internal sealed class ObjectRestoreReport(ObjectSelection selection, CommandContext context)
{
    private const int ListedKeysMax = 20;

    private readonly Dictionary<RestoreOutcome, long> _outcomes = [];
    private long _madeCurrent, _notCurrent, _lockDropped, _aclDropped, _repaired, _unverified;

    public void Add(VersionRow version, RestoreResponse response)
    {
        _outcomes[response.Outcome] = CountOf(response.Outcome) + 1;
        _madeCurrent += response.MadeCurrent ? 1 : 0;
        _notCurrent += response.NotCurrent ? 1 : 0;
        _lockDropped += response.LockDropped ? 1 : 0;
        _aclDropped += response.AclDropped ? 1 : 0;
        _repaired += response.Repaired ? 1 : 0;
        _unverified += response is { Outcome: RestoreOutcome.AlreadyPresent, Verified: false } ? 1 : 0;
        if (response.Outcome == RestoreOutcome.Failed)
        {
            context.Error.WriteLine(SafeText.Line(
                $"s3d: warning: version {VersionId.Format(version)} of {version.Key} "
                + $"in bucket {selection.Target} was not restored: {response.Message}"));
        }

        if (response.NotCurrent && _notCurrent <= ListedKeysMax)
            context.Out.WriteLine(SafeText.Line($"{version.Key} was overwritten or deleted after the snapshot."));
    }

    /// <summary>Prints the summary.</summary>
    /// <exception cref="StartupException">No version was selected, or some could not be restored.</exception>
    public ExitCode Finish(SnapshotManifest manifest)
    {
        if (_outcomes.Count == 0)
        {
            string what = selection.Key is { } key ? $"key '{key}'" : $"key with the prefix '{selection.Prefix}'";
            throw new StartupException(
                $"bucket {selection.Bucket} has no {what} in snapshot {manifest.Number}; try another snapshot with --at",
                ExitCode.Refused);
        }

        context.Out.WriteLine(
            $"From snapshot {manifest.Number} ({TimeText.Format(manifest.Began)}) into bucket {selection.Target}:");
        (long Count, string Text)[] lines =
        [
            (CountOf(RestoreOutcome.Merged), "Versions restored with their original IDs and times"),
            (CountOf(RestoreOutcome.AlreadyPresent) - _repaired, "Versions already present"),
            (_unverified, "Of these, versions NOT verified (repeat the command once all nodes are upgraded)"),
            (_repaired, "Unreadable versions repaired"),
            (CountOf(RestoreOutcome.Conflict), "Versions that cannot be kept under their ID, because versioning is not enabled"),
            (CountOf(RestoreOutcome.WouldHide), "Delete markers skipped, because they would hide an object"),
            (_lockDropped, "Versions restored without their lock, because the bucket has no Object Lock"),
            (_aclDropped, "Versions restored as private, because their ACL had no effect or the bucket rejects it"),
            (_madeCurrent, "Objects made current again, as a new copy"),
            (_notCurrent, "Objects whose version from the snapshot is not current (add --make-current)"),
        ];
        foreach ((long count, string text) in lines.Where(line => line.Count > 0))
            context.Out.WriteLine($"{text}: {count}.");
        if (CountOf(RestoreOutcome.Failed) is > 0 and var failed)
        {
            throw new StartupException(
                $"{Plural.Count(failed, "version")} could not be restored; see the warnings above", ExitCode.Failed);
        }

        // Without versioning, an object that is not made current is not restored at all.
        return CountOf(RestoreOutcome.Conflict) > 0 && _notCurrent > 0 ? ExitCode.Failed : ExitCode.Ok;
    }

    private long CountOf(RestoreOutcome outcome) => _outcomes.GetValueOrDefault(outcome);
}
