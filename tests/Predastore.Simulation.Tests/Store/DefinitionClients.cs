using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Simulation.Tests.Raft;

namespace Predastore.Simulation.Tests.Store;

/// <summary>Nodes that admit hosts at the same time. No change of the cluster definition may overwrite another.</summary>
internal sealed class DefinitionClients
{
    private readonly List<string> _applied = [""];
    private int _hosts;

    public async Task JoinAsync(SimProcess gate)
    {
        if (gate.Store.FeatureLevel < Feature.ClusterDefinition)
            return;
        QueryResult found = await gate.Store.QueryAsync(new Query { GetDefinition = new() }, CancellationToken.None);
        DefinitionRow read = found.Definition ?? new();
        var row = new DefinitionRow
        {
            Version = read.Version + 1,
            Document = ByteString.CopyFromUtf8($"{read.Document.ToStringUtf8()}host {++_hosts};"),
        };
        var command = new Command { SetDefinition = new() { Row = row, IfVersion = read.Version } };
        await gate.Store.ExecuteAsync(command, CancellationToken.None);
    }

    public void CheckApplied(DefinitionRow row, uint level)
    {
        string hosts = row.Document.ToStringUtf8();
        if (_applied.Contains(hosts))
            return;
        InvariantException.Check(level >= Feature.ClusterDefinition, $"a cluster definition was stored at level {level}");
        InvariantException.Check(
            hosts.StartsWith(_applied[^1], StringComparison.Ordinal), $"'{hosts}' replaced '{_applied[^1]}'");
        _applied.Add(hosts);
    }
}
