using System.Security.Cryptography;
using CsCheck;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Http.Protocol;
using Predastore.Http.Replication;
using Predastore.Testing;

namespace Predastore.Http.Tests.Replication;

public sealed class ReplicationFrameSpecs
{
    /// <summary>A request, and all bytes that are sent for it.</summary>
    internal static readonly Gen<(ReplicationRequest Request, byte[] Sent)> Sound = Gen.Select(
        Gen.String[Gen.Char.AlphaNumeric, 0, 40], Gen.Byte.Array[0, 300].Array[0, 4], Gen.Byte.Array[0, 50], (key, items, body) =>
        {
            var offer = new LinkOffer { Head = new ReplicationHeader { Target = key } };
            offer.Items.AddRange(items.Select(bytes => new OfferedVersion { Key = key, Body = ByteString.CopyFrom(bytes) }));
            var request = new ReplicationRequest { Offer = offer, BodyBytes = (ulong)body.Length };
            return (request, (byte[])[.. ReplicationFrame.Of(request), .. body]);
        });

    [Fact]
    public void Frame_should_give_its_request_and_leave_the_body() => Sound.Seeded().Sample(one =>
    {
        using var from = new MemoryStream(one.Item2);
        Assert.Equal(one.Item1, Read(from, _ => SHA256.HashData(one.Item1.ToByteArray())));
        Assert.Equal((long)one.Item1.BodyBytes, from.Length - from.Position);
    });

    [Fact]
    public void Frame_should_be_refused_if_a_bit_is_changed_or_its_end_is_missing()
        => Gen.Select(Sound, Gen.Int[0, 1 << 20]).Seeded().Sample(drawn =>
        {
            ((ReplicationRequest request, byte[] sent), int at) = drawn;
            byte[] signed = SHA256.HashData(request.ToByteArray()), changed = [.. sent];
            changed[at / 8 % (sent.Length - (int)request.BodyBytes)] ^= (byte)(1 << (at % 8));
            Assert.Throws<S3Exception>(() => Read(new MemoryStream(changed), _ => signed));
            Assert.Throws<S3Exception>(() => Read(new MemoryStream(sent[..(at % sent.Length)]), _ => signed));
        });

    /// <param name="from">In memory, so nothing waits.</param>
    /// <param name="signed">Gives the hash that was signed, from the length of the request.</param>
    internal static ReplicationRequest Read(MemoryStream from, Func<int, byte[]> signed)
    {
        int length = ReplicationFrame.ReadLengthAsync(from, from.Length, default).GetAwaiter().GetResult();
        return ReplicationFrame.ReadAsync(from, length, from.Length, signed(length), default).GetAwaiter().GetResult();
    }
}
