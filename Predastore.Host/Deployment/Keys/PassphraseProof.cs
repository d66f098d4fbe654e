using System.Text;
using Predastore.Host.Deployment.Joining;
using Predastore.Http.Admin;
using Predastore.Http.Admin.MasterKeys;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Deployment.Keys;

/// <summary>
/// Whoever chooses the recovery passphrase gets the master key with the next backup. So a change must prove that its author has
/// that key already, and the S3 root key is not enough. The proof expires, so that it cannot bring back an old passphrase. Pure.
/// </summary>
internal static class PassphraseProof
{
    private static readonly TimeSpan AgeMax = TimeSpan.FromMinutes(15);

    /// <summary>The proof has one word for each key, of which the current one counts.</summary>
    public static PassphraseChange Sign(byte[] recoveryKey, byte[][] masterKeys, DateTimeOffset now)
    {
        var change = new PassphraseChange(now, "", recoveryKey);
        return change with { Proof = string.Join(' ', masterKeys.Select(WordOfBytes)) };

        string WordOfBytes(byte[] bytes)
        {
            using var key = new MasterKey(bytes);
            return WordOf(change, key);
        }
    }

    /// <exception cref="AdminException">The proof is wrong, or too old.</exception>
    public static void Require(PassphraseChange change, MasterKey current, DateTimeOffset now)
    {
        string expected = WordOf(change, current);
        if (change.Proof?.Split(' ').Any(word => Scram.AreEqual(word, expected)) != true)
            throw new AdminException(AdminFault.Refused, "That master key is outdated, or belongs to another cluster.");
        if ((now - change.At).Duration() > AgeMax)
            throw new AdminException(AdminFault.Refused, "The request has expired. Check the clock, and run the command again.");
    }

    private static string WordOf(PassphraseChange change, MasterKey key) => Convert.ToHexStringLower(key.Mark(
        [.. Encoding.UTF8.GetBytes($"predastore/1/passphrase\0{change.At.ToUnixTimeSeconds()}\0"), .. change.RecoveryKey.Span]));
}
