using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Nodes;

/// <summary>The master keys of this node. The cluster decides which one wraps, and a node has all that are needed. Thread-safe.</summary>
public sealed class NodeMasterKeys
{
    private static readonly TimeSpan MasterKeyPause = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MasterKeyTimeout = TimeSpan.FromSeconds(10);

    // What cannot be unwrapped now may be once somebody has looked.
    private static readonly TimeSpan MasterKeyTroublePause = TimeSpan.FromSeconds(30);

    private readonly MasterKeyWork _rewrapping;
    private readonly MasterKeys _masters;
    private readonly ObjectLayer _objects;
    private readonly NodeReplica? _replica;
    private readonly ILogger _log;
    private volatile MarkedAccounts? _accountsMark;
    private bool _lacksKey;

    internal NodeMasterKeys(MasterKeys masters, ObjectLayer objects, NodeReplica? replica, NodePeers peers, ILogger log)
    {
        (_masters, _objects, _replica, _log) = (masters, objects, replica, log);
        _rewrapping = new MasterKeyWork(objects.Metadata, masters, objects.Maintenance.Settings.SecretsPerSecond, TimeProvider.System)
        {
            HaveAllFollowed = async cancel => (await peers.OtherReportsAsync(cancel).ConfigureAwait(false))
                .All(report => report.MasterKeys.FirstOrDefault() == masters.Current.Id),
        };
    }

    /// <summary>They wrap bucket keys and the secrets of access keys.</summary>
    public MasterKeys Keys => _masters;

    /// <summary>Puts a master key in force that all nodes have. Asked again, it changes nothing.</summary>
    /// <param name="next">One of <see cref="Keys"/>.</param>
    /// <param name="cancel">Ends the wait.</param>
    /// <exception cref="StoreException">The metadata group does not answer, or refuses.</exception>
    public async Task UseAsync(MasterKey next, CancellationToken cancel)
    {
        var command = new Command
        {
            UseMasterKey = new UseMasterKey { Current = RowOf(_masters.Current), Next = RowOf(next) },
        }.WithLevelAndTime(TimeProvider.System);
        CommandResult result = await _objects.Metadata.ProposeAsync(command, MasterKeyTimeout, cancel).ConfigureAwait(false);
        if (result.Code != ResultCode.ResultOk)
            throw new StoreException(StoreFailure.Unavailable, $"The master key was not changed: {result.Message}. Try again in a few seconds.");
        FollowMasterKey(result.Cluster);
    }

    /// <summary>Follows the cluster's choice, and wraps secrets anew while this node leads.</summary>
    internal IEnumerable<Job> Jobs()
    {
        yield return new Job("watch of the cluster's master key", JobEffects.None, MasterKeyPause, FollowAsync);
        if (_replica is not null)
            yield return new Job("wrapping of secrets under a new master key", JobEffects.None, MasterKeyPause, WrapAnewAsync)
            { Place = JobPlace.Leader };
    }

    /// <summary>Adds the keys to a report, and a mark of the accounts in this node's file.</summary>
    internal void Describe(NodeReport report, byte[] accounts)
    {
        ulong wraps = _masters.Current.Id;
        report.MasterKeys.AddRange(_masters.All.Select(key => key.Id).OrderByDescending(id => id == wraps));
        report.Rewrapping = _rewrapping.Report;
        report.AccountsDigest = AccountsMark(accounts);
    }

    private MasterKeyRow RowOf(MasterKey key) => new()
    {
        Fingerprint = ByteString.CopyFrom(key.Fingerprint(_objects.Cluster.Require().ClusterId)),
        Id = key.Id,
        SecretsId = key.SecretsId,
    };

    /// <exception cref="NodeRefusedException">This node lacks a key that is needed.</exception>
    internal void Require(ClusterRow cluster)
    {
        string[] missing = [.. cluster.MasterKeys.Where(key => key.State != MasterKeyState.MasterKeyRetired && _masters.All.All(own => own.Id != key.Id))
            .Select(key => MasterKey.NameOf(key.Id))];
        if (!FollowMasterKey(cluster) || missing.Length > 0)
        {
            throw new NodeRefusedException(missing.Length > 0
                ? $"this node does not have master key {string.Join(" and ", missing)}, which wraps secrets of the cluster: "
                    + "copy the key file of the other nodes to it"
                : "the master key of this node is not the cluster's: copy the key file of the other nodes to it");
        }
    }

    private bool FollowMasterKey(ClusterRow cluster) => FollowMasterKey(new Guid(cluster.ClusterId.Span, bigEndian: true), cluster.KeyFingerprint.Span, cluster.MasterKeys);

    private bool FollowMasterKey(Guid clusterId, ReadOnlySpan<byte> current, IEnumerable<MasterKeyRow> rows) => _masters.Follow(
        clusterId, current, rows.Where(key => key.State != MasterKeyState.MasterKeyRetired).Select(key => key.Id).ToHashSet());

    private Task FollowAsync(JobRound round)
    {
        if (_replica is not { Leads: true })
            _rewrapping.Rest();
        if (_objects.Cluster.Current is not { } cluster)
            return Task.CompletedTask;
        bool lacks = !FollowMasterKey(cluster.ClusterId, cluster.MasterKey.Span, cluster.MasterKeys);
        if (lacks && !_lacksKey)
            Log.LacksMasterKey(_log);
        _lacksKey = lacks;
        return Task.CompletedTask;
    }

    private async Task WrapAnewAsync(JobRound round)
    {
        if (_objects.Cluster.Current?.MasterKeys.Any(key => key.State == MasterKeyState.MasterKeyFormer) != true)
        {
            _rewrapping.Rest();
            round.Progress = null;
            return;
        }

        try
        {
            if (await _rewrapping.RunAsync(round).ConfigureAwait(false))
                Log.Retired(_log);
        }
        catch (StoreException error)
        {
            Log.NotWrapped(_log, round.Fault = error.Message);
        }

        if (_rewrapping.Report is { Trouble: { Length: > 0 } trouble })
            (round.Fault, round.Pause) = (trouble, MasterKeyTroublePause);
    }

    // A node is asked all the time, and its keys seldom change.
    private ByteString AccountsMark(byte[] accounts)
    {
        IReadOnlyList<MasterKey> keys = _masters.All;
        if (_accountsMark is { } known && ReferenceEquals(known.Keys, keys))
            return known.Mark;
        var mark = ByteString.CopyFrom(_masters.Marks(accounts));
        _accountsMark = new MarkedAccounts(keys, mark);
        return mark;
    }

    private sealed record MarkedAccounts(IReadOnlyList<MasterKey> Keys, ByteString Mark);
}
