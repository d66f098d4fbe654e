using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Identity;
using Predastore.Http.Requests;

namespace Predastore.Http.Iam;

/// <summary>
/// Whoever creates an access key or a remote can use it after they have lost their own key. So its row records them, for
/// <see cref="Revocation"/>. It has the whole chain, so that removing a key in the middle hides nothing.
/// </summary>
internal static class Creators
{
    private const int ChainMax = 50;

    /// <summary>How the record names a key or a user.</summary>
    public static string NameOf(IdentityRow row) => row.Kind == IdentityType.IdentityKey ? $"{row.Owner}/{row.Id}" : $"{row.Id}/";

    /// <summary>True if a record has this key, or this user with any of their keys.</summary>
    public static bool Include(IEnumerable<string> creators, string name)
        => creators.Any(one => name[^1] == '/' ? one.StartsWith(name, StringComparison.Ordinal) : one == name);

    /// <summary>The record for what a key or session creates now. It is empty for the root key, and during an upgrade.</summary>
    /// <exception cref="IamError">LimitExceeded.</exception>
    public static async Task<string[]> OfAsync(Gate gate, AccessKey? signer, CancellationToken cancel)
    {
        if (signer is not { ReadAt: < ulong.MaxValue } || gate.Store.FeatureLevel < Feature.Creators)
            return [];
        IdentityRow? key = await KeyOfAsync(gate, signer, cancel);
        string[] earlier = [.. key?.Creators ?? []];
        HashSet<string> existing =
            [.. (await FindAsync(gate, earlier.Select(one => one.Split('/', 2)[1]), cancel)).Select(NameOf)];

        // Of a removed key only its owner remains, so rotations do not lengthen the chain.
        string[] chain =
        [
            .. earlier.Select(one => existing.Contains(one) ? one : one.Split('/')[0] + "/")
                .Concat(key is null ? [] : [NameOf(key)])
                .Concat((signer.Session?.Grounds ?? []).Where(one => one.Kind == IdentityType.IdentityUser)
                    .Select(one => one.Id + "/"))
                .Distinct(),
        ];
        return chain.Length <= ChainMax ? chain : throw IamError.Limit(
            $"The key that signed this call descends from {ChainMax} others, which is the limit. Remove those that are no longer "
            + "needed, or sign with a key that the root key has created.");
    }

    /// <summary>The stored key that signs, or from which a session comes; null if there is none.</summary>
    public static async Task<IdentityRow?> KeyOfAsync(Gate gate, AccessKey? signer, CancellationToken cancel)
        => signer is { ReadAt: < ulong.MaxValue }
            ? (await FindAsync(gate, [signer.Session?.Key?.Id ?? signer.Id], cancel)).FirstOrDefault()
            : null;

    private static async Task<IEnumerable<IdentityRow>> FindAsync(Gate gate, IEnumerable<string> keyIds, CancellationToken cancel)
    {
        var find = new FindIdentities();
        find.Names.AddRange(
            keyIds.Where(id => id.Length > 0).Select(id => new IdentityName { Kind = IdentityType.IdentityKey, Id = id }));
        return find.Names.Count == 0 ? [] : (await gate.Store.FindIdentitiesAsync(find, cancel)).Where(row => row.Id.Length > 0);
    }
}
