using System.Security.Cryptography;
using System.Text;

namespace Predastore.Host.Deployment.Joining;

/// <summary>
/// SCRAM-SHA-256-PLUS (RFC 5802 and 7677) with the channel binding tls-server-end-point (RFC 5929). Both sides prove that they
/// know a password, and that they see the same TLS certificate. Pure.
/// </summary>
internal sealed class Scram(string user, string password, byte[] salt, int iterations)
{
    public const string SecretUser = "cluster-secret", RootUser = "root-password", MemberUser = "member";

    private const string Header = "p=tls-server-end-point,,";
    private const int ChosenIterations = 600_000, RandomIterations = 4096;

    // No verifier is stored, so a random salt would protect nothing. With a fixed one, each host hashes its password once.
    private static readonly byte[] Salt = "predastore cluster formation 1"u8.ToArray();

    private readonly Lazy<byte[]> _salted = new(
        () => Rfc2898DeriveBytes.Pbkdf2(password, salt, iterations, HashAlgorithmName.SHA256, SHA256.HashSizeInBytes));

    public string User => user;

    /// <summary>For a password that a person has chosen.</summary>
    public static Scram OfChosen(string user, string password) => new(user, password, Salt, ChosenIterations);

    public static Scram OfRandom(string user, string password) => new(user, password, Salt, RandomIterations);

    /// <summary>The value of an attribute of a message; empty if it has none.</summary>
    public static string Attribute(string message, char name)
        => Array.Find(message.Split(','), part => part is [var first, '=', ..] && first == name)?[2..] ?? "";

    public static byte[] BindingOf(byte[] certificate) => [.. Encoding.ASCII.GetBytes(Header), .. SHA256.HashData(certificate)];

    public static bool AreEqual(string received, string expected)
        => CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(received), Encoding.UTF8.GetBytes(expected));

    public string ClientFirst(string clientNonce) => $"{Header}n={user},r={clientNonce}";

    public string ServerFirst(string bothNonces) => $"r={bothNonces},s={Convert.ToBase64String(salt)},i={iterations}";

    /// <summary>The last message of each side. A side sends its own, and compares the other one.</summary>
    public (string Client, string Server) Finals(string clientNonce, string bothNonces, byte[] binding)
    {
        string withoutProof = $"c={Convert.ToBase64String(binding)},r={bothNonces}";
        byte[] message = Encoding.UTF8.GetBytes($"n={user},r={clientNonce},{ServerFirst(bothNonces)},{withoutProof}");
        byte[] clientKey = HMACSHA256.HashData(_salted.Value, "Client Key"u8);
        byte[] proof = [.. clientKey.Zip(HMACSHA256.HashData(SHA256.HashData(clientKey), message), (a, b) => (byte)(a ^ b))];
        byte[] signature = HMACSHA256.HashData(HMACSHA256.HashData(_salted.Value, "Server Key"u8), message);
        return ($"{withoutProof},p={Convert.ToBase64String(proof)}", $"v={Convert.ToBase64String(signature)}");
    }
}
