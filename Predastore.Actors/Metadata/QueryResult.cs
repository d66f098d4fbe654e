using Google.Protobuf;

namespace Predastore.Actors.Metadata;

/// <content>Pages whose cursor is the key of their last row.</content>
public sealed partial class QueryResult
{
    /// <summary>Returns the first rows. If there are more, it sets the cursor of the next page.</summary>
    internal List<(byte[] Key, byte[] Value)> TakePage(IEnumerable<(byte[] Key, byte[] Value)> rows, int limit)
    {
        List<(byte[] Key, byte[] Value)> page = [.. rows.Take(limit + 1)];
        if (page.Count <= limit)
            return page;
        page.RemoveAt(limit);
        (Truncated, NextCursor) = (true, ByteString.CopyFrom(page[^1].Key));
        return page;
    }
}
