using Google.Protobuf;

namespace Predastore.Actors.Metadata;

/// <summary>
/// A command is one Raft log entry, and an entry has a fixed size. So whoever builds a command from a list or a document bounds
/// or splits it with these limits. The README of this project lists the commands that can grow.
/// </summary>
public static class CommandSize
{
    /// <summary>The size of a log entry.</summary>
    public const int EntryBytesMax = 256 << 10;

    /// <summary>The documents of a command. The rest is for the bucket's name, the audit row and the fence.</summary>
    public const int DocumentBytesMax = EntryBytesMax - (4 << 10);

    /// <summary>The items of a list. The rest is also for keys, headers and a version's row.</summary>
    public const int ListBytesMax = 200 << 10;

    /// <summary>The definite refusal of a command that fits into no entry; null if it fits.</summary>
    public static CommandResult? Refusal(Command command) => command.CalculateSize() is > EntryBytesMax and int bytes
        ? new CommandResult
        {
            Code = ResultCode.ResultEntityTooLarge,
            Message = $"The change takes {bytes} bytes of metadata, and the limit is {EntryBytesMax}.",
        }
        : null;

    /// <summary>Splits a list, in its order, so that each chunk fits into one command.</summary>
    public static IEnumerable<List<T>> Split<T>(IEnumerable<T> items)
        where T : IMessage
        => Split(items, item => item);

    /// <summary>The same for items that stand for messages.</summary>
    public static IEnumerable<List<T>> Split<T>(IEnumerable<T> items, Func<T, IMessage> message)
    {
        (List<T> chunk, int bytes) = ([], 0);
        foreach (T item in items)
        {
            int size = BytesOf(message(item));
            if (bytes + size > ListBytesMax && chunk.Count > 0)
            {
                yield return chunk;
                (chunk, bytes) = ([], 0);
            }

            chunk.Add(item);
            bytes += size;
        }

        if (chunk.Count > 0)
            yield return chunk;
    }

    /// <summary>What a message takes as an item of a list, with a tag of up to two bytes.</summary>
    public static int BytesOf(IMessage item) => CodedOutputStream.ComputeMessageSize(item) + 2;
}
