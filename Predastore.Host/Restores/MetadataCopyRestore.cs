using Predastore.Actors.MetadataCopies;
using Predastore.Actors.Raft;
using Predastore.Host.Config;
using Predastore.Shards;
using Predastore.Shards.Disk;

namespace Predastore.Host.Restores;

/// <summary>
/// Rebuilds the metadata from its copies on the data disks, and extends it with the surviving Raft
/// journals. Invariants: both are only read, so the restore can be repeated; and any evidence of later changes that were not
/// recovered is printed and fails the command. A node without a copy restores from its own replica. Single use.
/// </summary>
internal sealed class MetadataCopyRestore(RestoreTarget target, TextWriter output) : IDisposable
{
    private readonly DirectoryInfo _scratch = Directory.CreateTempSubdirectory("s3d-restore-");

    private string OtherNodes => target.Cluster!.Nodes.Any(node => node != target.Node)
        ? $"\nThe copies on other nodes were NOT compared. {FoundMetadataCopies.OnOtherHosts}."
        : "";

    /// <summary>Rebuilds the copies of one history, and changes nothing.</summary>
    public static RecoverySource Examine(RestoreTarget target, MetadataCopy[] copies, TextWriter output, CancellationToken cancel)
    {
        using var trial = new MetadataCopyRestore(target, output);
        using RebuiltState state = trial.Rebuild(copies, cancel);
        string[] lost = trial.Extend(state, copies, isChosen: true, TextWriter.Null);
        return new RecoverySource(copies[0].Name, state.Copy.Directory, state.Position, state.End.TimeMs, RestoreAsync)
        {
            Losses = [.. lost.Select(evidence => $"It lacks {evidence}.")],
        };

        async Task<ExitCode> RestoreAsync(Restorer restorer, CancellationToken token)
        {
            using var restore = new MetadataCopyRestore(target, output);
            return await restore.RunAsync(restorer, copies[0].Name, token);
        }
    }

    /// <param name="restorer">Asks for confirmation, verifies the shards, and installs the metadata.</param>
    /// <param name="named">See <see cref="FoundMetadataCopies.Choose"/>.</param>
    /// <param name="cancel">Cancels the restore.</param>
    public async Task<ExitCode> RunAsync(Restorer restorer, string? named, CancellationToken cancel)
    {
        if (target.MetadataDirectory is null)
        {
            throw new StartupException(
                $"node {target.Node} has no [[db]] entry. Copy the directory of its metadata copy (see 's3d restore "
                + "list-copies') to a node that has one, and run this command on that node with --copy DIRECTORY",
                ExitCode.Usage);
        }

        var found = new FoundMetadataCopies(target, output);
        if (named is null && found.IsEmpty && target.Replicas.ToArray() is [_, ..] replicas)
        {
            found.List();
            output.WriteLine($"Restoring from the metadata replica in {string.Join(", ", replicas)} instead.{OtherNodes}");
            return await SurvivorRestore.RunAsync(restorer, target, replicas, cancel);
        }

        MetadataCopy[] copies = found.Choose(named);
        using RebuiltState state = Rebuild(copies, cancel);
        string[] lost = Extend(state, copies, isChosen: named is not null, output);
        foreach (string evidence in lost)
            output.WriteLine($"Not recovered: {evidence}.");
        var input = new RestoreInput(state, state.End.TimeMs, Describe(state))
        {
            IsCurrent = true,
            Founder = target.Node,
        };
        ExitCode code = await restorer.RunAsync(target, input, cancel);
        return lost.Length == 0 ? code : throw new StartupException(
            $"changes after {TimeText.Format(state.End.TimeMs)} were not recovered, as listed above; start the cluster "
            + "without them, or run the restore again with more disks or with a newer backup", ExitCode.Failed);
    }

    public void Dispose() => _scratch.Delete(recursive: true);

    // Applies the surviving journals, and returns the evidence of what is still missing.
    private string[] Extend(RebuiltState state, MetadataCopy[] copies, bool isChosen, TextWriter notes)
    {
        List<SurvivingJournal> journals = ReadJournals();
        foreach (SurvivingJournal journal in journals.OrderByDescending(journal => (journal.Last.Term, journal.Last.Index)))
        {
            if (state.Continue(journal) is > 0 and var added)
                notes.WriteLine($"The journal in {journal.Directory} adds {Plural.Count((long)added, "entry", "entries")}.");
            if (journal.IsDamaged)
                notes.WriteLine($"The journal in {journal.Directory} is damaged. The most recent changes may be lost.");
        }

        return [.. LaterChanges(state, copies, journals, isChosen)];
    }

    // The evidence that the cluster had later changes than the rebuilt state has.
    private IEnumerable<string> LaterChanges(
        RebuiltState state, MetadataCopy[] copies, List<SurvivingJournal> journals, bool isChosen)
    {
        ulong end = state.End.Index;
        if (copies[0].End.Index > end)
            yield return $"the changes up to {TimeText.Format(copies[0].End.TimeMs)} in {copies[0].Directory}";
        else if (state.IsCutShort)
            yield return $"the changes in the damaged end of the log in {state.Copy.Directory}";
        if (state.Failure is { } failure)
            yield return $"entry {end + 1}, which cannot be applied ({failure.TrimEnd('.')}), and any later entry";
        foreach (SurvivingJournal journal in journals.Where(one => state.Failure is null || !one.Reaches(state))
            .Where(one => one.Last.Index > end && (one.Reaches(state) || (!isChosen && one.Supersedes(state)))))
            yield return $"the entries up to {journal.Last.Index} in {journal.Directory}; restoring --from it may recover them";
        foreach (string disk in target.Disks.Values.Where(disk => state.IsBehind(disk, ofLaterHistories: !isChosen)))
            yield return $"later changes that are recorded on the disk {disk}";
    }

    private string Describe(RebuiltState state)
        => $"The metadata is recovered up to {TimeText.Format(state.End.TimeMs)} (entry {state.End.Index}), "
            + $"from {state.Copy.Directory}. Any later change is lost.{OtherNodes}";

    // Damage may end a copy earlier than it claims, so try the others as long as one of them could get further.
    private RebuiltState Rebuild(MetadataCopy[] copies, CancellationToken cancel)
    {
        RebuiltState? best = null;
        try
        {
            foreach ((int number, MetadataCopy copy) in copies.Index())
            {
                if (best?.End.Index >= copy.End.Index)
                    break;
                RebuiltState? other = TryRebuild(copy, Path.Combine(_scratch.FullName, $"copy-{number}"), cancel);
                if (best is null || other?.End.Index > best.End.Index)
                    (best, other) = (other, best);
                other?.Dispose();
            }
        }
        catch
        {
            best?.Dispose();
            throw;
        }

        return best ?? throw new StartupException("no copy of the metadata can be used, for the reasons above, and nothing was "
            + "changed; fix the cause, or give 's3d recover' a backup with --from");
    }

    private RebuiltState? TryRebuild(MetadataCopy copy, string scratch, CancellationToken cancel)
    {
        try
        {
            return RebuiltState.From(copy, target.RequireMasters(), new FileDisk(), new RocksKvFactory(), scratch, cancel);
        }
        catch (Exception error) when (error is IOException or InvalidDataException or UnknownCommandException)
        {
            output.WriteLine($"{copy.Directory} cannot be used: {error.Message}");
            return null;
        }
    }

    // Includes the journals that an earlier restore has set aside, so that a second attempt recovers as much as the first.
    private List<SurvivingJournal> ReadJournals()
    {
        List<SurvivingJournal> journals = [];
        foreach (string directory in target.Replicas.Concat(target.SetAside))
        {
            try
            {
                if (SurvivingJournal.Read(directory, Path.Combine(_scratch.FullName, "journal")) is { } journal)
                    journals.Add(journal);
            }
            catch (Exception error) when (error is IOException or InvalidDataException or UnauthorizedAccessException)
            {
                output.WriteLine($"The journal in {directory} was NOT read: {error.Message}");
            }
        }

        return journals;
    }
}
