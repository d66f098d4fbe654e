using Predastore.Actors.Metadata;
using Predastore.Simulation.Tests.Raft;

namespace Predastore.Simulation.Tests.Store;

/// <content>A job that moves from node to node. Each node stores a cursor, and the next one reads it.</content>
internal sealed partial class ClusterSimulation
{
    private const string CursorName = "walk";

    // In the order of the log.
    private readonly List<string> _cursors = [""];
    private readonly DefinitionClients _definitions = new();
    private readonly RevokedCallers _callers = new();
    private readonly AlertTargetClients _alertTargets = new();
    private string _cursorAcknowledged = "";

    private async Task WalkerAsync()
    {
        for (int step = 1; _working; step++)
        {
            await Clock.DelayAsync(1 + _workRandom.Next(Settings.TroubledMs / 10));
            SimProcess[] gates = [.. Hosts.Select(h => h.Process).OfType<SimProcess>()];
            if (gates.Length == 0 || !_working)
                continue;
            SimProcess gate = _workRandom.Pick(gates);
            if (gate.Store.FeatureLevel >= Feature.ClusterDefinition)
                _ = GuardAsync(Task.WhenAll(_definitions.JoinAsync(gate), _definitions.JoinAsync(gates[0])));
            if (gate.Store.FeatureLevel >= Feature.AuthorizedCommands)
                _ = GuardAsync(Task.WhenAll(RevokedCallers.ToggleAsync(gates[0]), RevokedCallers.WorkAsync(gate)));
            if (gate.Store.FeatureLevel >= Feature.Alerts && gates[0].Store.FeatureLevel >= Feature.Alerts)
                _ = GuardAsync(
                    Task.WhenAll(AlertTargetClients.ToggleAlertsAsync(gate), AlertTargetClients.ReplaceEventsAsync(gates[0])));
            await Task.WhenAny(GuardAsync(MoveCursorAsync(gate, $"step {step}")), gate.Died.Task, Clock.DelayAsync(ClientMsMax));
        }
    }

    private async Task MoveCursorAsync(SimProcess gate, string next)
    {
        string acknowledged = _cursorAcknowledged;
        var query = new Query { GetJobCursor = new GetJobCursor { Name = CursorName } };
        string read = (await gate.Store.QueryAsync(query, CancellationToken.None)).NextAfter;
        InvariantException.Check(
            !gate.Acts || _cursors.IndexOf(read) >= _cursors.IndexOf(acknowledged),
            $"a job read the cursor '{read}' after '{acknowledged}' was stored");
        var set = new Command { SetJobCursor = new SetJobCursor { Name = CursorName, Cursor = next } };
        if (await gate.Store.ExecuteAsync(set, CancellationToken.None) is { Code: ResultCode.ResultOk } && gate.Acts)
            _cursorAcknowledged = next;
    }

    private void CheckCursor(SetJobCursor set, CommandResult result)
    {
        if (result.Code != ResultCode.ResultOk || _cursors.Contains(set.Cursor))
            return;
        InvariantException.Check(_level >= Feature.JobCursors, $"a cursor was stored at level {_level}");
        _cursors.Add(set.Cursor);
    }
}
