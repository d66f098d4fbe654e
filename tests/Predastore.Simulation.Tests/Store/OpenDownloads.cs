using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Simulation.Tests.Raft;

namespace Predastore.Simulation.Tests.Store;

/// <summary>What the open downloads need, recorded apart from the pins that their sessions report.</summary>
internal sealed class OpenDownloads
{
    private readonly List<Download> _open = [];

    public IDisposable Add(uint session, QueryResult version)
    {
        ByteString[] ids = [version.Version.DataId, version.Version.UploadId, .. version.Parts.Select(part => part.Row.DataId)];
        _open.Add(new Download(_open, session, version.ReadIndex, ids));
        return _open[^1];
    }

    /// <summary>Fails if a download of an open session has seen the data or the upload of a garbage row.</summary>
    public void CheckUnused(GarbageKey row, HashSet<uint> openSessions) => InvariantException.Check(
        !_open.Exists(read => openSessions.Contains(read.Session) && read.Index < row.Index && read.Ids.Contains(row.Id)),
        $"garbage of {row.Index} was collected during its download");

    private sealed record Download(List<Download> Open, uint Session, ulong Index, ByteString[] Ids) : IDisposable
    {
        public void Dispose() => Open.Remove(this);
    }
}
