using System.Buffers.Binary;
using Google.Protobuf;
using Predastore.Actors.Migration;
using Predastore.Shards;

namespace Predastore.Http.Minio.Volume;

/// <summary>The MinIO drives of another host. <c>minio_drives.proto</c> has the format.</summary>
/// <param name="node">The node of that host.</param>
/// <param name="exchange">Sends the bytes of a request, and lets its second argument read the response.</param>
public sealed class RemoteDrives(uint node, Func<byte[], Func<Stream, Task>, CancellationToken, Task> exchange) : IDriveHost
{
    public const int RequestBytesMax = 64 << 20, ResponseBytesMax = 160 << 20, ShardBytesMax = 32 << 20;

    public uint Node => node;

    /// <summary>The other side: carries a request out on this host, and writes the response.</summary>
    /// <exception cref="IOException">The request is invalid.</exception>
    public static async Task RespondAsync(IDriveHost drives, ReadOnlyMemory<byte> bytes, Stream output, CancellationToken cancel)
    {
        DriveRequest request = DriveRequest.Parser.ParseFrom(bytes.Span);
        int length = (int)Math.Min(request.ReadShard?.Length ?? 0, ShardBytesMax);
        byte[] shard = length == 0 ? [] : TransferArrays.Pool.Rent(length);
        DriveResponse response = await drives.CallAsync(request, shard.AsMemory(0, length), cancel);
        byte[] head = new byte[sizeof(int) + response.CalculateSize()];
        BinaryPrimitives.WriteInt32BigEndian(head, head.Length - sizeof(int));
        response.WriteTo(head.AsSpan(sizeof(int)));
        await output.WriteAsync(head, cancel);
        await output.WriteAsync(shard.AsMemory(0, (int)response.ShardBytes), cancel);
        if (length > 0)
            TransferArrays.Pool.Return(shard);
    }

    public async Task<DriveResponse> CallAsync(DriveRequest request, Memory<byte> shard, CancellationToken cancel)
    {
        var response = new DriveResponse();
        await exchange(request.ToByteArray(), ReadAsync, cancel);
        return response;

        async Task ReadAsync(Stream input)
        {
            byte[] bytes = new byte[sizeof(int)];
            await input.ReadExactlyAsync(bytes, cancel);
            uint length = BinaryPrimitives.ReadUInt32BigEndian(bytes);
            bytes = length <= ResponseBytesMax ? new byte[length] : throw new IOException("its response is too large");
            await input.ReadExactlyAsync(bytes, cancel);
            response.MergeFrom(bytes);
            await input.ReadExactlyAsync(
                response.ShardBytes <= shard.Length
                    ? shard[..(int)response.ShardBytes]
                    : throw new IOException("its shard is too long"),
                cancel);
        }
    }
}
