using System.Collections.Concurrent;
using System.Collections.Immutable;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;
using Predastore.Shards.Disk;
using Predastore.Shards.Transport;

namespace Predastore.Host.Deployment.ClusterFiles;

/// <summary>The cluster file of one run of a node, as it was last read. Thread-safe.</summary>
internal sealed class FileInput
{
    private const int CaCharsMax = 32 << 10;

    private readonly ConcurrentDictionary<(string Path, uint? Disk), bool> _holds = [];
    private volatile Viewed? _viewed;
    private volatile ClusterFile _file;
    private volatile FileProposal _proposal;
    private ImmutableHashSet<uint> _heard = [];

    /// <param name="written">The node as the file alone describes it.</param>
    public FileInput(NodeOptions written)
    {
        (Written, _file) = (written, written.Cluster);
        ClusterMember[] listed = FileMembers.Of(_file);
        _proposal = new FileProposal(
            listed, listed.First(member => member.Node == written.Node), (path, disk) => _holds.GetOrAdd((path, disk), Holds));
    }

    public NodeOptions Written { get; }

    /// <summary>The access keys with which the node has started.</summary>
    public IReadOnlyList<AuthEntry> Accounts => FileAccounts.Of(Written.Cluster);

    public ClusterFile File => _file;

    public FileProposal Proposal => _proposal;

    /// <summary>Takes an edited file that lists this node.</summary>
    public void Take(ClusterFile edited) => (_proposal, _file) = (_proposal.After(FileMembers.Of(edited)), edited);

    /// <summary>Notes that a node has told this one where it runs, or is gone. True if that is news.</summary>
    public bool Hear(uint node, bool isHeard)
        => ImmutableInterlocked.Update(ref _heard, heard => isHeard ? heard.Add(node) : heard.Remove(node));

    public ClusterDefinition View(ClusterDefinition definition)
    {
        (FileProposal proposal, IReadOnlySet<uint> heard) = (_proposal, _heard);
        if (_viewed is { } last && ReferenceEquals(last.Definition, definition) && ReferenceEquals(last.Proposal, proposal)
            && last.Heard == heard)
            return last.View;
        return (_viewed = new Viewed(definition, proposal, heard, proposal.View(definition, heard))).View;
    }

    /// <summary>The CA certificates as PEM; null if they cannot be read now, or are too many for the definition.</summary>
    public string? ReadCa()
    {
        string path = Written.Tls!.CaFile;
        try
        {
            return PemText.Certificates(PemText.Read(path), path).ExportCertificatePems() is { Length: <= CaCharsMax } pem
                ? pem
                : null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            return null;
        }
    }

    private bool Holds((string Path, uint? Disk) entry)
    {
        string folder = Path.GetFullPath(entry.Path, Written.NodeFolder);
        return Path.Exists(Path.Combine(folder, IdentityFile.Name))
            && (entry.Disk is null || (StoreFolders.IdentityOf(folder)?.Number ?? entry.Disk) == entry.Disk);
    }

    // Several jobs ask for the view in each round.
    private sealed record Viewed(
        ClusterDefinition Definition, FileProposal Proposal, IReadOnlySet<uint> Heard, ClusterDefinition View);
}
