using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using Google.Protobuf;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>
/// Writes a layer: the rows by which a table differs from the layers below it, like an SSTable of an LSM tree. Single use.
/// <code>
/// file    blocks of rows (see BlockCipher and TableRow), then the index
/// index   a block with a row for each block: its first key -> its offset 4
/// </code>
/// </summary>
/// <param name="files">Receives the files.</param>
/// <param name="layer">Each finished file is added to it.</param>
/// <param name="key">Encrypts the blocks.</param>
/// <param name="sizes">The sizes of blocks and files.</param>
/// <param name="checkpoint">Called after each file but the last.</param>
internal sealed class LayerWriter(
    IRepositoryFiles files, Layer layer, RowsKey key, RepositorySizes sizes, Func<Task> checkpoint)
{
    private readonly BlockCipher _cipher = new(key, layer.Name);
    private readonly ArrayBufferWriter<byte> _block = new(), _index = new(), _file = new();

    /// <summary>Both sequences must be sorted by key.</summary>
    public async Task WriteAsync(IAsyncEnumerable<TableRow> below, IAsyncEnumerable<TableRow> rows, CancellationToken cancel)
    {
        await foreach (TableRow row in TableMerge.DifferenceAsync(below, rows, cancel).ConfigureAwait(false))
        {
            if (_block.WrittenCount == 0)
            {
                byte[] offset = new byte[4];
                BinaryPrimitives.WriteInt32BigEndian(offset, _file.WrittenCount);
                new TableRow(row.Key, offset).WriteTo(_index);
            }

            row.WriteTo(_block);
            if (_block.WrittenCount >= sizes.BlockBytes)
                Append(_block);
            if (_file.WrittenCount < sizes.TableFileBytes && _index.WrittenCount < BlockCipher.PlainBytesMax / 2)
                continue;
            await EndFileAsync(cancel).ConfigureAwait(false);
            await checkpoint().ConfigureAwait(false);
        }

        if (_index.WrittenCount > 0)
            await EndFileAsync(cancel).ConfigureAwait(false);
    }

    private void Append(ArrayBufferWriter<byte> block)
    {
        _file.Write(_cipher.Encrypt(layer.Files.Count, _file.WrittenCount, block.WrittenSpan));
        block.ResetWrittenCount();
    }

    private async Task EndFileAsync(CancellationToken cancel)
    {
        if (_block.WrittenCount > 0)
            Append(_block);
        int indexAt = _file.WrittenCount;
        Append(_index);
        await files.WriteAsync(RepositoryNames.TableFile(layer, layer.Files.Count), _file.WrittenMemory, cancel)
            .ConfigureAwait(false);
        ByteString hash = ByteString.CopyFrom(SHA256.HashData(_file.WrittenSpan));
        layer.Files.Add(new TableFile { Bytes = _file.WrittenCount, IndexAt = indexAt, Sha256 = hash });
        _file.ResetWrittenCount();
    }
}

/// <summary>The sizes at which a run finishes a pack, a table file and a block. Readers accept any size.</summary>
internal sealed record RepositorySizes(int PackBytes = 64 << 20, int TableFileBytes = 32 << 20, int BlockBytes = 64 << 10);
