using static System.Buffers.Binary.BinaryPrimitives;

namespace Predastore.Benchmarks.Links;

/// <summary>
/// Linux passes up to 64 KiB of TCP or UDP as one batch, which a network card would split into packets and merge again (GSO and
/// GRO). Dropping whole batches would favour the protocol with the larger ones, so this drops single packets out of a batch.
/// </summary>
internal static class PacketBatch
{
    // A batch is a virtio_net_hdr, the IPv4 header, the TCP or UDP header, and the payloads of all packets.
    private const int GsoType = 1, HeaderLength = 2, GsoSize = 4, Ip = 10, Transport = Ip + 20;
    private const int IpLength = Ip + 2, IpProtocol = Ip + 9, IpChecksum = Ip + 10;
    private const int UdpLength = Transport + 4;
    private const int TcpSequence = Transport + 4, TcpWords = Transport + 12, TcpFlags = Transport + 13;
    private const byte Tcp = 6, FinAndPush = 0x09;

    /// <summary>Delivers each run of surviving packets as a batch. Overwrites <paramref name="batch"/>.</summary>
    public static void Filter(Span<byte> batch, Func<bool> losesPacket, Action<ReadOnlySpan<byte>> deliver)
    {
        if (batch[GsoType] == 0)
        {
            if (!losesPacket())
                deliver(batch);
            return;
        }

        Span<byte> headers = stackalloc byte[Transport + (batch[IpProtocol] == Tcp ? 4 * (batch[TcpWords] >> 4) : 8)];
        batch[..headers.Length].CopyTo(headers);
        int packetBytes = ReadUInt16LittleEndian(batch[GsoSize..]), payloadBytes = batch.Length - headers.Length;
        for (int start = 0, end; start < payloadBytes; start = end + packetBytes)
        {
            end = start;
            while (end < payloadBytes && !losesPacket())
                end = Math.Min(end + packetBytes, payloadBytes);
            if (end == start)
                continue;
            Span<byte> run = batch[start..(headers.Length + end)];
            headers.CopyTo(run);
            WriteUInt16LittleEndian(run[HeaderLength..], (ushort)(headers.Length - Ip));
            if (end - start <= packetBytes)
                run[GsoType] = 0;
            CorrectHeaders(run, start, last: end == payloadBytes);
            deliver(run);
        }
    }

    // The TCP or UDP checksum of a batch is left to the network card, so no receiver on this machine checks it.
    private static void CorrectHeaders(Span<byte> run, int skippedBytes, bool last)
    {
        if (run[IpProtocol] == Tcp)
        {
            WriteUInt32BigEndian(run[TcpSequence..], ReadUInt32BigEndian(run[TcpSequence..]) + (uint)skippedBytes);
            if (!last)
                run[TcpFlags] &= byte.MaxValue ^ FinAndPush;
        }
        else
        {
            WriteUInt16BigEndian(run[UdpLength..], (ushort)(run.Length - Transport));
        }

        WriteUInt16BigEndian(run[IpLength..], (ushort)(run.Length - Ip));
        int sum = 0;
        for (int at = Ip; at < Transport; at += 2)
            sum += at == IpChecksum ? 0 : ReadUInt16BigEndian(run[at..]);
        WriteUInt16BigEndian(run[IpChecksum..], (ushort)~(sum % ushort.MaxValue));
    }
}
