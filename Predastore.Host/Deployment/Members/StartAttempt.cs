using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Http.Server;

namespace Predastore.Host.Deployment.Members;

/// <summary>One round of the <see cref="MemberLoop"/>, with what it remembers of the earlier rounds.</summary>
internal sealed class StartAttempt(CancellationTokenSource restart, TextWriter error, StartAttempt? previous)
{
    private readonly HashSet<string> _warned = previous?._warned ?? [];
    private readonly List<RejectedSettings> _rejected = previous?._rejected ?? [];
    private string? _newRevision;

    /// <summary>The ports that the previous round has kept open for this one.</summary>
    public ReservedPorts? Ports { get; init; }

    /// <summary>Ends this round, and begins the next.</summary>
    public CancellationTokenSource Restart => restart;

    /// <summary>Ends when the process stops or restarts its nodes.</summary>
    public CancellationToken Cancel => restart.Token;

    /// <summary>True if this round tries shared settings with which the node has never been ready.</summary>
    public bool HasNewSettings => _newRevision is not null;

    /// <summary>True once the nodes have been ready, in this round or an earlier one.</summary>
    public bool WasReady { get; set; } = previous is { WasReady: true };

    /// <summary>The flags of this round. One that accepts a loss is for one start, and must not cover a later loss.</summary>
    public SettingValues Adjust(SettingValues flags) => WasReady ? flags.WithoutRows(row => row.IsForOneStart) : flags;

    /// <summary>The newest shared settings, or the last working ones if an earlier round has failed with the newest.</summary>
    public (SharedSettings Settings, RejectedSettings? Rejected) SettingsOf(LocalMember member)
    {
        SharedSettings newest = member.Definition.Settings;
        if (member.State.WorkingSettings is not { } working || working == newest)
            return (newest, null);
        if (_rejected.Find(one => one.Revision == newest.Revision) is { } rejected)
            return (working, rejected);
        _newRevision = newest.Revision;
        return (newest, null);
    }

    public void RejectSettings(string reason)
    {
        _rejected.Add(new RejectedSettings(_newRevision!, reason));
        Warn([$"the node keeps the previous settings, because it cannot start with the new ones: {reason}"]);
    }

    /// <summary>Prints each warning once in the life of the process.</summary>
    public void Warn(IEnumerable<string> warnings)
    {
        foreach (string warning in warnings.Where(_warned.Add))
            error.WriteLine($"s3d: warning: {warning}");
    }
}
