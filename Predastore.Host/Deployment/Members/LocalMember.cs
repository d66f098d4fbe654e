using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Joining;
using Predastore.Host.Deployment.Keys;

namespace Predastore.Host.Deployment.Members;

/// <summary>This host's copy of the definition: it merges those of other members, and saves each change. Thread-safe.</summary>
internal sealed class LocalMember(
    MemberInput input, MemberState state, ClusterSecrets secrets, IReadOnlyList<string> keyFiles)
{
    private readonly Lock _lock = new(), _saving = new();
    private volatile MemberState _state = state;
    private volatile ClusterSecrets _secrets = secrets;
    private volatile ClusterAuthority[]? _authorities;
    private TaskCompletionSource _nextState = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Raised under a lock, so that handlers see the definitions in order.</summary>
    public event Action? Changed;

    /// <summary>
    /// True while the definition is only derived from a store or a cluster file. Nothing is saved until it is imported.
    /// </summary>
    public bool IsProvisional { get; set; }

    public MemberInput Input => input;

    /// <inheritdoc cref="MemberInput.View"/>
    public ClusterDefinition View => input.View(Definition);

    /// <summary>True if the cluster has removed this node, or has given its number to another host.</summary>
    public bool IsRemoved => View.Find(Node) is not { } own || !input.Owns(own);

    public MemberState State => _state;

    /// <summary>Ends at the next change of <see cref="State"/>.</summary>
    public Task NextState => Volatile.Read(ref _nextState).Task;

    public ClusterSecrets Secrets => _secrets;

    public ClusterDefinition Definition => _state.Definition;

    public uint Node => _state.Node;

    public IReadOnlyList<string> KeyFiles => keyFiles;

    /// <summary>What members prove to each other.</summary>
    public Scram Credential => CredentialOf(Authority);

    /// <summary>That of the current master key.</summary>
    public ClusterAuthority Authority => Authorities[0];

    /// <summary>During a rotation, nodes trust the CAs of all their master keys.</summary>
    public IReadOnlyList<ClusterAuthority> Authorities
        => _authorities ??= ClusterAuthority.AllOf(_state, _secrets, MemberKeys.Read(keyFiles));

    public IEnumerable<HostPort> Peers
        => Definition.Members.Where(member => member.Node != Node).Select(member => member.Location.Contact);

    /// <exception cref="StartupException">The cluster has removed this node.</exception>
    public ClusterMember Self => _state.Self;

    public Scram CredentialOf(ClusterAuthority authority)
        => Scram.OfRandom(Scram.MemberUser, authority.Derive($"member {Definition.Id}"));

    public void Change(Func<MemberState, MemberState> change)
    {
        lock (_lock)
        {
            MemberState next = change(_state);
            if (next == _state || next.Encode().AsSpan().SequenceEqual(_state.Encode()))
                return;
            _state = next with { Serial = next.Serial + 1 };
            Interlocked.Exchange(ref _nextState, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
            Changed?.Invoke();
        }

        Save();
    }

    public void Redefine(Func<ClusterDefinition, ClusterDefinition> change)
        => Change(known => known with { Definition = change(known.Definition) });

    /// <summary>Tells the node that its input has changed.</summary>
    public void Publish()
    {
        lock (_lock)
            Changed?.Invoke();
    }

    /// <summary>Takes the cluster's definition in the place of a provisional one.</summary>
    public void Adopt(ClusterDefinition stored) => Change(known =>
    {
        if (!IsProvisional && known.Definition.Id == stored.Id)
            return known;
        if (input.SecretsOf(stored) is { } adopted)
            (_secrets, _authorities) = (adopted, null);
        IsProvisional = false;
        return known with
        {
            Definition = input.Announce(stored),
            Secrets = _secrets.Encrypt(MemberKeys.Read(keyFiles)),
            FollowedRecovery = stored.Recovery,
        };
    });

    /// <summary>Merges the definition of another member.</summary>
    public void Learn(ClusterDefinition theirs)
    {
        if (IsProvisional && theirs.Version > 0 && input.Describes(theirs))
            Adopt(theirs);
        Redefine(known => input.Announce(known.Merge(theirs)));
    }

    /// <summary>Merges the definitions of the members that have responded, and returns their reports.</summary>
    public MemberReport[] Learn(IEnumerable<PeerResponse> responses)
    {
        MemberReport[] reports =
            [.. responses.Select(response => response.Report).OfType<MemberReport>().DistinctBy(one => one.Node)];
        foreach (MemberReport report in reports)
            Learn(report.Definition);

        // The command line may still name a removed host, whose credentials may have been revoked since.
        reports = Array.FindAll(reports, report => Definition.Find(report.Node) is not null);
        if (input.Accounts is null && OfferedAccounts.Common(reports) is { } accounts
            && !OfferedAccounts.AreSame(accounts, _secrets.Accounts)
            && MemberKeys.Read(keyFiles) is var keys && ClusterSecrets.Decrypt(_state.Secrets, keys) is not null)
            Change(known => known with { Secrets = (_secrets = _secrets with { Accounts = accounts }).Encrypt(keys) });
        return reports;
    }

    /// <summary>Also repairs damaged copies, and fills a replaced disk.</summary>
    public void Save()
    {
        // A disk that hangs must not collect threads. The next round of the job saves what is skipped here.
        if (IsProvisional || !_saving.TryEnter(TimeSpan.FromSeconds(1)))
            return;
        try
        {
            input.Save(this, _state);
        }
        finally
        {
            _saving.Exit();
        }
    }

    /// <summary>True if they have changed. Key files that lack the current key change nothing.</summary>
    public bool ReloadAuthorities()
    {
        ClusterAuthority[] found = ClusterAuthority.AllOf(_state, _secrets, MemberKeys.Read(keyFiles));
        if (found is not [var current, ..] || current.KeyId != _state.MasterKey
            || found.Select(one => one.KeyId).SequenceEqual(Authorities.Select(one => one.KeyId)))
            return false;
        _authorities = found;
        return true;
    }

    /// <summary>Encrypts the secrets again if the root key or the master keys have changed.</summary>
    public void Reencrypt(RootKey? root, byte[] masterKeys)
    {
        byte[][] keys = [.. masterKeys.Chunk(Shards.Crypto.MasterKey.SizeBytes)];
        if (AdmissionRules.AreSame(root, _secrets.Root) && keys.Length == _state.Secrets.Count
            && keys.All(key => ClusterSecrets.Decrypt(_state.Secrets, key) is not null))
            return;
        Change(known => known with { Secrets = (_secrets = _secrets with { Root = root }).Encrypt(masterKeys) });
    }

    /// <summary>A key file that is being rewritten, or is damaged, must not become the only key to the secrets.</summary>
    public void ReencryptIfIntact(RootKey? root, ulong currentKey)
    {
        byte[] keys = MemberKeys.Read(keyFiles);
        if (MemberKeys.IdsIn(keys).Contains(currentKey))
            Reencrypt(root, keys);
    }
}
