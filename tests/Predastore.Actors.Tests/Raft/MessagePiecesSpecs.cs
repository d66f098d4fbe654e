using Predastore.Actors.Raft;
using Predastore.Testing;

namespace Predastore.Actors.Tests.Raft;

public sealed class MessagePiecesSpecs
{
    private readonly MessagePieces _pieces = new();

    [Fact]
    public void Pieces_should_give_their_message_or_nothing_whatever_is_lost_or_mixed()
    {
        var random = new Random(1);
        for (int round = 0; round < 60; round++)
        {
            byte[][] messages =
                [.. Enumerable.Range(0, 2).Select(n => Noise.Bytes((round % 4 * MessagePieces.PieceBytesMax) + 1, n))];
            MessagePiece[][] split = [.. messages.Select(message => MessagePieces.Split(message).ToArray())];
            foreach (int at in Enumerable.Range(0, split[0].Length).Where(_ => random.Next(5) > 0))
            {
                if (_pieces.Add(1, split[random.Next(2)][at]) is { } joined)
                    Assert.Contains(messages, message => message.AsSpan().SequenceEqual(joined));
            }

            // Another sender in between does no harm.
            byte[]?[] results = [.. split[0].Select(piece => (_pieces.Add(1, piece), _pieces.Add(2, split[1][0])).Item1)];
            Assert.True(messages[0].AsSpan().SequenceEqual(Assert.Single(results, result => result is not null)));
        }
    }

    [Theory]
    [InlineData(RaftBulk.MessageBytesMax + 1u)]
    [InlineData(uint.MaxValue)]
    [InlineData(1u)]
    public void Piece_with_a_wrong_size_should_be_dropped(uint total)
        => Assert.Null(_pieces.Add(1, new MessagePiece { Total = total, Data = Google.Protobuf.ByteString.CopyFrom(1, 2) }));
}
