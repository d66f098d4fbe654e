using Predastore.Actors.MetadataCopies;
using Predastore.Actors.Raft.Mirror;
using Predastore.Host.Config;

namespace Predastore.Host.Restores;

/// <summary>Finds the metadata on a stopped host. It reads one source at a time, to bound the temporary space.</summary>
internal sealed class LocalSources(RestoreTarget target, TextWriter output)
{
    private const int SetAsideMax = 3;

    /// <summary>A source or directory that was in use and has been skipped; null if there is none.</summary>
    public string? Unread { get; private set; }

    /// <summary>Prints the sources that cannot be used, and returns the others.</summary>
    /// <param name="brought">Metadata directories from other hosts.</param>
    /// <param name="cancel">Cancels the search.</param>
    public List<RecoverySource> Find(string[] brought, CancellationToken cancel)
    {
        List<RecoverySource> sources = [];
        string[] replicas = [.. OpenableReplicas().Union(brought.Select(Path.GetFullPath))];

        // The mirror of a skipped directory may have been out of use.
        bool hasAll = Unread is null;
        if (brought.Length > 0)
            sources.Add(SurvivorRestore.Examine(RecoverySource.Replica, target, replicas) with { WasInUse = hasAll });
        else if (replicas.Length > 0)
            Add(RecoverySource.Replica, hasAll, () => SurvivorRestore.Examine(RecoverySource.Replica, target, replicas));

        var copies = new FoundMetadataCopies(target, output);
        copies.PrintUnreadable();
        foreach ((int age, MetadataCopy[] history) in copies.Histories.Index())
            Add(history[0].Name, wasInUse: age == 0, () => MetadataCopyRestore.Examine(target, history, output, cancel));
        foreach (IGrouping<string, string> aside in target.SetAside
            .GroupBy(path => path[path.LastIndexOf(MirrorSettings.SetAsidePrefix, StringComparison.Ordinal)..]
                .Split(Path.DirectorySeparatorChar)[0])
            .OrderByDescending(group => group.Max(Directory.GetLastWriteTimeUtc)).Take(SetAsideMax))
            Add(aside.Key, wasInUse: false, () => SurvivorRestore.Examine(aside.Key, target, [.. aside]));
        return sources;

        void Add(string name, bool wasInUse, Func<RecoverySource> examine)
        {
            cancel.ThrowIfCancellationRequested();
            try
            {
                sources.Add(examine() with { WasInUse = wasInUse });
            }
            catch (StartupException error)
            {
                Unread ??= wasInUse ? name : null;
                output.WriteLine($"The source {name} is skipped: {error.Message}");
            }
        }
    }

    // A replica and its mirrors are read together, so one failing drive would make all of them unusable.
    private List<string> OpenableReplicas()
    {
        List<string> openable = [];
        foreach (string directory in target.Replicas)
        {
            try
            {
                Survivors.RequireOpenable(directory);
                openable.Add(directory);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                Unread ??= directory;
                output.WriteLine($"The metadata in {directory} is skipped: {error.Message}");
            }
        }

        return openable;
    }
}
