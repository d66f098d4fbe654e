using Predastore.Actors.Metadata.Storage;
using static Predastore.Simulation.Tests.Raft.InvariantException;

namespace Predastore.Simulation.Tests;

/// <summary>Compares the index and its sums with the rows that they are derived from.</summary>
internal static class IndexChecker
{
    public static void Run(MetadataReader rows)
    {
        HashSet<string> difference = [.. rows.Walk([KeySchema.IndexTable]).Select(Text)];
        difference.SymmetricExceptWith(rows.Index.Exists ? rows.Index.Compute().Select(Text) : []);
        Check(difference.Count == 0, $"The index lacks or should not have {string.Join(", ", difference)}");
    }

    private static string Text((byte[] Key, byte[] Value) row)
        => $"{Convert.ToHexString(row.Key)}={Convert.ToHexString(row.Value)}";
}
