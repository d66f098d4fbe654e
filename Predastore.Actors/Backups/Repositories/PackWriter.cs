namespace Predastore.Actors.Backups.Repositories;

/// <summary>The position of one piece in a repository.</summary>
internal readonly record struct PackSlot(string Pack, int Slot);

/// <summary>Writes the packs of one run. One is uploaded while the next fills, so a crash loses at most two.</summary>
internal sealed class PackWriter(IRepositoryFiles files, string run, int packBytes)
{
    private PackBuilder _filling = new(), _sending = new();
    private int _number = 1;

    /// <summary>The upload that is in progress, or the last one.</summary>
    public Task Sent { get; private set; } = Task.CompletedTask;

    /// <summary>The size of each file.</summary>
    public Dictionary<string, long> Written { get; } = [];

    private string Pack => $"{run}-{_number:d8}";

    public async Task<PackSlot> AddAsync(byte[] key, byte[] piece, CancellationToken cancel)
    {
        if (_filling.Bytes + PackIndex.EntryBytes + piece.Length > packBytes || _filling.Count == PackIndex.SlotsMax)
            await SendAsync(cancel).ConfigureAwait(false);
        var slot = new PackSlot(Pack, _filling.Count);
        _filling.Add(key, slot.Slot, piece);
        return slot;
    }

    public async Task FinishAsync(CancellationToken cancel)
    {
        await SendAsync(cancel).ConfigureAwait(false);
        await Sent.ConfigureAwait(false);
    }

    private async Task SendAsync(CancellationToken cancel)
    {
        await Sent.ConfigureAwait(false);
        if (_filling.Count == 0)
            return;
        (_filling, _sending) = (_sending, _filling);
        (string file, ReadOnlyMemory<byte> bytes) = (RepositoryNames.Packs + Pack, _sending.Finish());
        (_number, Written[file]) = (_number + 1, bytes.Length);
        Sent = Task.Run(() => files.WriteAsync(file, bytes, cancel), CancellationToken.None);
    }
}
