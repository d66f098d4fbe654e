using Predastore.Actors.Client;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// The write id for healing or moving some rows. Extents in new places carry it until their row names them. While the write id is undecided, they do not
/// count as orphans. If it is decided without a commit, they do. Disposing decides it, unless it was proposed.
/// </summary>
internal sealed class HealWrite(Proposer proposer) : IDisposable
{
    private readonly WriteSession _session = proposer.Sessions.Require();
    private readonly Lock _lock = new();
    private ulong? _id;
    private bool _proposed;

    /// <summary>Taken at the first use.</summary>
    public ulong Id
    {
        get
        {
            lock (_lock)
                return _id ??= _session.Allocate();
        }
    }

    /// <summary>Proposes the change of the rows, once.</summary>
    public Task<CommandResult> ProposeAsync(Command command, CancellationToken cancel)
    {
        ulong id = Id;
        _proposed = true;
        return proposer.RunAsync(command, _session, id, cancel);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_id is { } id && !_proposed)
            _session.Decide(id);
    }
}
