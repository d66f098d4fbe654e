using Google.Protobuf;

namespace Predastore.Actors.Raft;

/// <summary>
/// A message between replicas outside of Akka.Remote: its type in 1 byte, then protobuf to the end. A number is never given to another type.
/// The numbers from <see cref="Remoting.StraightLine.FirstRequestType"/> on are not for Raft.
/// </summary>
internal static class RaftWire
{
    private static readonly (Type Type, Func<ReadOnlyMemory<byte>, IMessage> Parse)[] Types =
    [
        Of(RaftMessage.Parser), // 1
        Of(ProposeRequest.Parser),
        Of(ProposeReply.Parser),
        Of(ReadRequest.Parser),
        Of(ReadReply.Parser), // 5
        Of(ChangeRequest.Parser),
        Of(ChangeReply.Parser),
        Of(GroupRequest.Parser),
        Of(GroupReply.Parser),
        Of(SnapshotRequest.Parser), // 10
        Of(ReachPing.Parser),
        Of(ReachPong.Parser),
        Of(MessagePiece.Parser),
    ];

    /// <summary>The bytes of a message.</summary>
    /// <exception cref="ArgumentException">It is of no type that travels like this.</exception>
    public static byte[] Write(IMessage message)
    {
        int type = 1 + Array.FindIndex(Types, known => known.Type == message.GetType());
        if (type == 0)
            throw new ArgumentException($"{message.Descriptor.Name} is no message between replicas");
        byte[] bytes = GC.AllocateUninitializedArray<byte>(1 + message.CalculateSize());
        bytes[0] = (byte)type;
        message.WriteTo(bytes.AsSpan(1));
        return bytes;
    }

    /// <summary>Reads a message.</summary>
    /// <exception cref="InvalidDataException">It is empty, or of a type that this program does not know.</exception>
    /// <exception cref="InvalidProtocolBufferException">It is malformed.</exception>
    public static IMessage Read(ReadOnlyMemory<byte> bytes) => bytes.Length > 0 && bytes.Span[0] is > 0 and byte type && type <= Types.Length
        ? Types[type - 1].Parse(bytes[1..])
        : throw new InvalidDataException(bytes.Length == 0 ? "it is empty" : $"it is of type {bytes.Span[0]}");

    /// <summary>Who sent it, or null if the message does not say.</summary>
    public static Replica? SenderOf(IMessage message) => message switch
    {
        RaftMessage raft => raft.From,
        ProposeRequest propose => propose.From,
        ReadRequest read => read.From,
        ChangeRequest change => change.From,
        GroupRequest group => group.From,
        GroupReply group => group.From,
        SnapshotRequest snapshot => snapshot.From,
        ReachPing ping => ping.From,
        ReachPong pong => pong.From,
        _ => null,
    };

    private static (Type Type, Func<ReadOnlyMemory<byte>, IMessage> Parse) Of<T>(MessageParser<T> parser)
        where T : IMessage<T>
        => (typeof(T), bytes => parser.ParseFrom(bytes.Span));
}
