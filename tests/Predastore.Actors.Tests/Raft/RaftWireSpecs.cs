using Google.Protobuf;
using Predastore.Actors.Raft;

namespace Predastore.Actors.Tests.Raft;

public sealed class RaftWireSpecs
{
    public static TheoryData<byte, IMessage> Messages => new()
    {
        { 1, new RaftMessage { Type = MessageType.MessageHeartbeat, Term = 7, From = new Replica { Node = 3 } } },
        { 2, new ProposeRequest { Id = 7, Data = ByteString.CopyFrom(1, 2), From = new Replica { Node = 3 } } },
        { 3, new ProposeReply { Id = 7 } },
        { 4, new ReadRequest { Id = 7 } },
        { 5, new ReadReply { Id = 7, Index = 8 } },
        { 6, new ChangeRequest { Id = 7 } },
        { 7, new ChangeReply { Id = 7, Reason = "no" } },
        { 8, new GroupRequest { From = new Replica { Node = 3 } } },
        { 9, new GroupReply { Term = 7 } },
        { 10, new SnapshotRequest { From = new Replica { Node = 3 } } },
        { 11, new ReachPing { Sent = 7 } },
        { 12, new ReachPong { Sent = 7, ReachUs = 8 } },
    };

    [Theory]
    [MemberData(nameof(Messages))]
    public void Message_should_keep_its_number_and_come_back_the_same(byte type, IMessage message)
    {
        byte[] bytes = RaftWire.Write(message);
        Assert.Equal(type, bytes[0]);
        Assert.Equal(message, RaftWire.Read(bytes));
    }

    [Fact]
    public void Every_message_that_names_its_sender_should_be_held_to_it()
    {
        foreach (IMessage message in Messages.Select(row => (IMessage)row[1]))
        {
            if (message.Descriptor.FindFieldByName("from") is not { } from)
                continue;
            from.Accessor.SetValue(message, new Replica { Node = 9 });
            Assert.Equal(9u, RaftWire.SenderOf(message)?.Node);
        }
    }

    [Fact]
    public void What_is_no_message_should_be_refused()
    {
        Assert.Throws<ArgumentException>(() => RaftWire.Write(new JournalEvent()));
        Assert.Throws<InvalidDataException>(() => RaftWire.Read(ReadOnlyMemory<byte>.Empty));
        Assert.Throws<InvalidDataException>(() => RaftWire.Read(new byte[] { 0 }));
        Assert.Throws<InvalidDataException>(() => RaftWire.Read(new byte[] { 14 }));
        Assert.Throws<InvalidProtocolBufferException>(() => RaftWire.Read(new byte[] { 1, 0xFF }));
    }
}
