using Predastore.Actors.Backups;
using Predastore.Host.Config;
using Predastore.Host.Deployment.ClusterFiles;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Members;
using Predastore.Host.Files;
using Predastore.Shards.Transport;

namespace Predastore.Host.Restores;

/// <summary>A restored node of a cluster file.</summary>
internal sealed class FileMember(ClusterFile file, uint node, SettingValues flags) : IRestoredMember
{
    private readonly string _folder = FileSetting.FolderOf(file, flags, node);

    private MemberState? Saved
        => FileMemberState.Read(_folder) is { } state && state.Node == node && Describes(state.Definition) ? state : null;

    /// <summary>The file, with the hosts that it does not list.</summary>
    public ClusterMap Complete()
    {
        ClusterMap all = Saved is { } state ? DefinitionMap.Of(state.Definition, file.Source, file) : file;
        IEnumerable<StorageEntry> others = all.Storages.Where(disk => disk.Node != node)
            .Select(disk => disk with { ControlPort = disk.ControlPort ?? all.ControlPort });
        return file with
        {
            Dbs = [.. file.Dbs.UnionBy(all.Dbs, db => db.Node)],
            Storages = [.. file.Storages.UnionBy(others, disk => disk.Id)],
        };
    }

    // A backup may have disks that were removed since, so its definition counts, unless hosts have joined without a file.
    public MemberState? StateFor(BackupRows rows, bool isCurrent)
    {
        MemberState? saved = Saved;
        if (saved is not null && (isCurrent || saved.Definition.HasMembershipPorts))
            return saved;
        if (rows.Definition() is not { } row || ClusterDefinition.Decode(row.Document.Span) is var stored && !Describes(stored))
            return null;
        stored = saved?.Definition.Recovery?.AddTo(stored) ?? stored;
        return new MemberState(node, stored) { FollowedRecovery = stored.Recovery };
    }

    public void Save(MemberState? state)
    {
        if (state is null)
        {
            FileMemberState.ForgetUnlessJoined(_folder);
            return;
        }

        PrivateFile.CreateFolder(_folder);
        FileMemberState.Write(_folder, state);
    }

    public ClusterTrust LoadTrust(TimeProvider time)
    {
        LocalMember member = FileStart.Open(file, node, flags);
        string? joined = member.Input.OtherCas(member, time);
        ClusterTrust trust = NodeFiles.LoadCertificate(((FileInput)member.Input).Written.Self.Tls!, node);
        trust.AlsoTrust(joined);
        return trust;
    }

    private bool Describes(ClusterDefinition definition) => DefinitionImport.Describes(definition, FileMembers.Of(file));
}
