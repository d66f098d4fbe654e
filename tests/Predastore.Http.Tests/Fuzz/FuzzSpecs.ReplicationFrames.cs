using System.Security.Cryptography;
using CsCheck;
using Predastore.Http.Replication;
using Predastore.Http.Tests.Replication;

namespace Predastore.Http.Tests.Fuzz;

/// <summary>What the holder of a replication key sends to the replication endpoint. They can sign anything.</summary>
public sealed partial class FuzzSpecs
{
    [Fact]
    public void Replication_frame_should_give_a_request_that_fits_its_body_or_be_refused() => Fuzz(
        Gen.Select(ReplicationFrameSpecs.Sound, Gen.Select(Gen.Int[0, 1 << 20], Gen.Byte).Array[0, 4], (sound, changes) =>
        {
            byte[] sent = [.. sound.Sent];
            foreach ((int at, byte value) in changes)
                sent[at % (at % 2 == 0 ? sent.Length : Math.Min(sent.Length, 16))] = value;
            return sent;
        }),
        input => input.Length,
        input =>
        {
            using var from = new MemoryStream(input);
            ulong announced = ReplicationFrameSpecs.Read(
                from, n => SHA256.HashData(input.AsSpan(ReplicationFrame.LengthBytes, n))).BodyBytes;
            Assert.Equal((ulong)(from.Length - from.Position), announced);
        });
}
