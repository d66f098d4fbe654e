using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Apply;
using Predastore.Actors.Metadata.Storage;
using static Predastore.Simulation.Tests.Raft.InvariantException;

namespace Predastore.Simulation.Tests;

/// <summary>Compares the index of names and the count of users with the rows that they are derived from.</summary>
internal static class IndexChecker
{
    public static void Run(MetadataReader rows)
    {
        HashSet<string> difference = [.. rows.Walk([KeySchema.NameIndexTable]).Select(Text)];
        difference.SymmetricExceptWith(rows.ByName.Exists ? rows.ByName.Entries().Select(Text) : []);
        Check(difference.Count == 0, $"The index of names lacks or should not have {string.Join(", ", difference)}");
        ulong users = rows.Cluster()?.FeatureLevel >= Feature.StoreLimits ? StoreLimits.CountUsers(rows) : 0;
        Check(rows.Counters().Users == users, $"There are {users} users, but {rows.Counters().Users} are counted");
    }

    private static string Text((byte[] Key, byte[] Value) row)
        => $"{Convert.ToHexString(row.Key)}={Convert.ToHexString(row.Value)}";
}
