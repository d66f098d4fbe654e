using System.Buffers;
using System.Security.Cryptography;
using Predastore.Actors.Backups.Repositories;
using Predastore.Shards;

namespace Predastore.Host.Features.Backups;

/// <summary>A long stream of a backup, cut into the files <c>NAME-000001</c> and so on. Each fits into memory, so its transfer can be repeated.</summary>
/// <param name="Bytes">Of all files together.</param>
/// <param name="Sha256">Of each file.</param>
internal sealed record Volumes(long Bytes, IReadOnlyList<string> Sha256)
{
    public static string FileOf(string name, int number) => $"{name}-{number:d6}";

    public static string HashOf(ReadOnlySpan<byte> content) => Convert.ToHexStringLower(SHA256.HashData(content));
}

/// <summary>Writes <see cref="Volumes"/>.</summary>
internal sealed class VolumeWriter(IRepositoryFiles place, string name, int volumeBytes = 32 << 20)
{
    private readonly ArrayBufferWriter<byte> _open = new();
    private readonly List<string> _hashes = [];

    public long Bytes { get; private set; }

    public async Task WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancel)
    {
        if (_open.WrittenCount + bytes.Length > volumeBytes)
            await FlushAsync(cancel);
        _open.Write(bytes.Span);
        Bytes += bytes.Length;
    }

    public async Task<Volumes> FinishAsync(CancellationToken cancel)
    {
        await FlushAsync(cancel);
        return new Volumes(Bytes, _hashes);
    }

    private async Task FlushAsync(CancellationToken cancel)
    {
        if (_open.WrittenCount == 0)
            return;
        _hashes.Add(Volumes.HashOf(_open.WrittenSpan));
        await place.WriteAsync(Volumes.FileOf(name, _hashes.Count), _open.WrittenMemory, cancel);
        _open.ResetWrittenCount();
    }
}

/// <summary>Reads <see cref="Volumes"/>, and throws <see cref="InvalidDataException"/> at a file that is missing or damaged.</summary>
internal sealed class VolumeReader(IRepositoryFiles place, string name, Volumes volumes, Progress? progress = null) : ForwardStream
{
    private ReadOnlyMemory<byte> _left;
    private int _opened;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_left.IsEmpty && _opened < volumes.Sha256.Count)
        {
            string file = Volumes.FileOf(name, ++_opened);
            _left = await place.ReadAsync(file, cancellationToken) ?? throw new InvalidDataException($"{place.Name}/{file} is missing; use another backup");
            if (Volumes.HashOf(_left.Span) != volumes.Sha256[_opened - 1])
                throw new InvalidDataException($"{place.Name}/{file} is damaged; use another backup");
            progress?.Tell(_opened - 1, volumes.Sha256.Count);
        }

        int count = Math.Min(buffer.Length, _left.Length);
        _left[..count].CopyTo(buffer);
        _left = _left[count..];
        return count;
    }
}
