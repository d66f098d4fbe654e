using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>Matches the part list of CompleteMultipartUpload with the stored parts. The texts are replicated state.</summary>
internal static class NamedParts
{
    /// <summary>Null if every named part exists with its ETag and checksum; else the refusal.</summary>
    /// <param name="named">The client's list.</param>
    /// <param name="find">The stored part of a number.</param>
    /// <param name="parts">The parts of the object.</param>
    public static CommandResult? Resolve(IReadOnlyList<CompletePart> named, Func<uint, PartRow?> find, out List<PartRow> parts)
    {
        parts = new List<PartRow>(named.Count);
        uint last = 0;
        foreach (CompletePart wanted in named)
        {
            if (wanted.Number < last)
                return Refuse(ResultCode.ResultInvalidPartOrder);
            last = wanted.Number;
        }

        // A part that was sent twice at once may be named twice: what counts is the one that ended last.
        for (int i = 0; i < named.Count;)
        {
            uint number = named[i].Number;
            PartRow? part = find(number);
            bool same = false;
            for (; i < named.Count && named[i].Number == number; i++)
                same |= part is not null && IsNamed(part, named[i]);
            if (!same)
                return Refuse(ResultCode.ResultInvalidPart, $"part {number}");
            parts.Add(part!);
        }

        return null;
    }

    private static bool IsNamed(PartRow part, CompletePart wanted) => Preconditioning.SameEtag(part.Etag, wanted.Etag)
        && (wanted.Checksum is null || (part.Checksum is not null && part.Checksum.Value == wanted.Checksum.Value));
}
