using Predastore.Actors.MetadataCopies;
using Predastore.Host.Config;
using Predastore.Shards;
using Predastore.Shards.Disk;

namespace Predastore.Host.Restores;

/// <summary>The copies of the metadata on the data disks of a stopped node, and the choice among them.</summary>
internal sealed class FoundMetadataCopies
{
    public const string OnOtherHosts =
        "Run 's3d recover' with --dry-run for each node that survives, and recover the one with the highest entry";

    private readonly List<MetadataCopy> _copies = [];
    private readonly RestoreTarget _target;
    private readonly TextWriter _output;

    public FoundMetadataCopies(RestoreTarget target, TextWriter output)
    {
        (_target, _output) = (target, output);
        foreach (string disk in target.Disks.Values)
        {
            try
            {
                _copies.AddRange(MetadataCopy.On(new FileDisk(), disk).Where(copy => !copy.IsUnfinished));
            }
            catch (IOException error)
            {
                output.WriteLine($"{disk} cannot be read: {error.Message}");
            }
        }
    }

    /// <summary>True if no copy has a readable manifest.</summary>
    public bool IsEmpty => !Histories.Any();

    /// <summary>The history that started last comes first, and within it the copy with the highest entry.</summary>
    public IEnumerable<MetadataCopy[]> Histories => _copies.Where(copy => copy.Manifest is not null)
        .OrderByDescending(copy => (copy.Manifest!.RestoredMs, copy.End.Index, copy.Damage is null, copy.Manifest.Index))
        .GroupBy(copy => (copy.Manifest!.ClusterId, copy.Manifest.Origin)).Select(history => history.ToArray());

    /// <summary>Prints the copies. Only their manifests and the ends of their logs have been read.</summary>
    public void List()
    {
        foreach (MetadataCopy[] history in Histories)
        {
            CopyManifest manifest = history[0].Manifest!;
            string start = manifest.RestoredMs == 0
                ? "never restored" : $"restored or rolled back at {TimeText.Format(manifest.RestoredMs)}";
            _output.WriteLine(
                $"History {manifest.Origin:x8} of cluster {Convert.ToHexStringLower(manifest.ClusterId.Span)}, {start}:");
            foreach (MetadataCopy copy in history)
            {
                _output.WriteLine($"  --copy {copy.Name}  up to {TimeText.Format(copy.End.TimeMs)}, entry {copy.End.Index}, "
                    + $"in {Path.GetDirectoryName(copy.Directory)}{(copy.Damage is null ? "" : $" ({copy.Damage})")}");
            }
        }

        PrintUnreadable();
        if (_copies.Count == 0)
            _output.WriteLine($"The disks of node {_target.Node} have no copy of the metadata.");
    }

    /// <summary>The copies of one history, the best first.</summary>
    /// <param name="named">The name of one of them, or the directory of a copy from another host; may be null.</param>
    /// <exception cref="StartupException">There is none, or the operator has to choose.</exception>
    public MetadataCopy[] Choose(string? named)
    {
        if (named is not null)
        {
            MetadataCopy copy = _copies.Find(one => one.Name == named) ?? Add(named);
            return Histories.FirstOrDefault(history => history.Contains(copy))
                ?? throw new StartupException($"{copy.Directory} cannot be used: {copy.Damage}");
        }

        // The choice is safe only if the last history includes every change of the earlier ones.
        MetadataCopy[][] histories = [.. Histories];
        if (histories is [var last, .. var earlier]
            && Array.TrueForAll(earlier, other => other[0].End.TimeMs <= last[0].Manifest!.RestoredUntilMs))
        {
            PrintUnreadable();
            return last;
        }

        List();
        if (histories.Length > 0)
        {
            throw new StartupException(
                "the disks have copies from before and after a restore or rollback, and each may have changes of its own. "
                + "Nothing was changed: choose one with --copy NAME", ExitCode.Usage);
        }

        throw new StartupException(
            "no usable copy of the metadata was found, and nothing was changed. "
            + (_target.ServerLine is null ? OnOtherHosts : "Mount and specify all disks")
            + ". A cluster below feature level 4 keeps no copies: give 's3d recover' a backup with --from");
    }

    public void PrintUnreadable()
    {
        foreach (MetadataCopy copy in _copies.Where(copy => copy.Manifest is null))
            _output.WriteLine($"{copy.Directory} cannot be used: {copy.Damage}");
    }

    private MetadataCopy Add(string directory)
    {
        if (!Directory.Exists(directory))
        {
            throw new StartupException(
                $"--copy {directory} is neither a name from 's3d restore list-copies' nor a directory", ExitCode.Usage);
        }

        _copies.Add(MetadataCopy.Open(new FileDisk(), Path.TrimEndingDirectorySeparator(Path.GetFullPath(directory))));
        return _copies[^1];
    }
}
