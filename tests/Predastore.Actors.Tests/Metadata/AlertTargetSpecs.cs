using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Tests.Metadata;

public sealed class AlertTargetSpecs : IDisposable
{
    private readonly Bench _bench = new();

    public AlertTargetSpecs() => _bench.RaiseTo(Feature.Alerts);

    private AlertTargets Stored => _bench.Ask(new Query { ListAlertTargets = new() }).AlertTargets;

    public void Dispose() => _bench.Dispose();

    /// <summary>With <c>GOLDEN_LOGS</c> it writes the golden log of alert targets.</summary>
    [Fact]
    public void Targets_should_keep_their_event_target_and_follow_the_master_key()
    {
        using var key = new MasterKey(new byte[32]);
        using var masters = new MasterKeys(key);
        ByteString secret = masters.WrapSecret("secret"u8);
        var remove = new Command { RemoveTarget = new() { Name = "bus", Force = true } };
        Assert.Equal(ResultCode.ResultInvalidState, Put("events", AlertKind.AlertEvents, row => row.EventTarget = "bus"));
        _bench.Must(new() { PutTarget = new() { Name = "bus" } });
        Assert.Equal(ResultCode.ResultOk, Put("events", AlertKind.AlertEvents, row => row.EventTarget = "bus"));
        Put("mail", AlertKind.AlertMail, row => (row.From, row.Connection.Secrets) = (Add(row, "ops@example.com"), secret));
        foreach (AlertKind kind in (AlertKind[])[AlertKind.AlertWebhook, AlertKind.AlertChat, AlertKind.AlertHeartbeat])
            Put($"{kind}", kind);
        Assert.Equal((5, "bus"), (Stored.Targets.Count, Assert.Single(Stored.EventTargets).Name));

        Assert.Equal(ResultCode.ResultInvalidState, Run(remove));
        Assert.Equal(ResultCode.ResultOk, Run(new() { ChangeAlertTarget = new() { Remove = "events" } }));
        Assert.Equal(ResultCode.ResultNotFound, Run(new() { ChangeAlertTarget = new() { Remove = "events" } }));
        Assert.Equal(ResultCode.ResultOk, Run(remove));

        Assert.True(KeyWrap.TryKeyIdOf(secret.Span, out ulong id));
        ClusterRow cluster = _bench.Ask(new() { GetCluster = new() }).Cluster;
        var former = new MasterKeyRow { Id = 1, SecretsId = id, Fingerprint = cluster.KeyFingerprint };
        _bench.Must(new() { UseMasterKey = new() { Current = former, Next = new() { Fingerprint = Bench.Bytes("next") } } });
        WrappedSecret found = Assert.Single(_bench.Ask(new Query { WalkWrapped = new() }).Wrapped);
        found.Renewed = Bench.Bytes("renewed");
        _bench.Must(new() { WrapAnew = new() { Items = { found } } });
        Assert.Equal(found.Renewed, Stored.Targets.Single(one => one.Connection.Name == "mail").Connection.Secrets);
        _bench.WriteGoldenLog("alert-targets");

        static string Add(AlertTargetRow row, string to)
        {
            row.To.Add(to);
            return to;
        }
    }

    [Fact]
    public void Seventeenth_target_should_be_refused_but_a_replacement_not()
    {
        ResultCode[] codes = [.. Enumerable.Range(0, 17).Append(0).Select(number => Put($"t{number}", AlertKind.AlertChat))];

        Assert.Equal([ResultCode.ResultOk, ResultCode.ResultInvalidState, ResultCode.ResultOk], codes[15..]);
    }

    private ResultCode Put(string name, AlertKind kind, Action<AlertTargetRow>? change = null)
    {
        var row = new AlertTargetRow { Connection = new() { Name = name }, Kind = kind, Severity = "notice", CreatedMs = 1 };
        change?.Invoke(row);
        return Run(new() { ChangeAlertTarget = new() { Put = row } });
    }

    private ResultCode Run(Command command) => _bench.Execute(new(command) { FeatureLevel = CommandLevel.Of(command) }).Code;
}
