using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Predastore.Shards.Transport;

/// <summary>
/// Certificates and keys from PEM files as people save them. Only the blocks count: text around them may be in any encoding, and a block that
/// was indented or copied with odd spaces reads the same. What is another kind of file is named.
/// </summary>
public static class PemText
{
    private const int BytesMax = 1 << 20;
    private const string Ed25519 = "1.3.101.112", Ed448 = "1.3.101.113";

    /// <summary>Reads a file; its blocks begin at the start of a line afterwards.</summary>
    /// <exception cref="InvalidDataException">It has no PEM block; the message names the file and the cause.</exception>
    /// <exception cref="IOException">It cannot be read.</exception>
    public static string Read(string path)
    {
        if (new FileInfo(path) is { Exists: true, Length: > BytesMax } file)
            throw new InvalidDataException($"{path} has {file.Length} bytes, which is too much for a certificate or key");
        byte[] bytes = File.ReadAllBytes(path);
        string text;
        try
        {
            text = TextFile.Decode(bytes);
        }
        catch (TextFileException)
        {
            // The base64 inside is ASCII, whatever a comment above it is written in.
            text = Encoding.Latin1.GetString(bytes);
        }

        text = string.Join('\n', text.Split('\n').Select(line => line.Trim().Trim('\uFEFF', '\u200B')));
        return text.Contains("-----BEGIN ", StringComparison.Ordinal) ? text : throw new InvalidDataException($"{path} {WhyNone(text, bytes)}");
    }

    /// <summary>The certificates of a text.</summary>
    /// <param name="pem">The text.</param>
    /// <param name="what">What an error calls it: the file.</param>
    /// <exception cref="InvalidDataException">There is none, or one is damaged.</exception>
    public static X509Certificate2Collection Certificates(string pem, string what)
    {
        var found = new X509Certificate2Collection();
        try
        {
            found.ImportFromPem(pem);
        }
        catch (CryptographicException e)
        {
            throw new InvalidDataException($"{what} has a damaged certificate; copy the file again", e);
        }

        if (found.Count > 0) return found;
        throw new InvalidDataException(
            pem.Contains("PRIVATE KEY-----", StringComparison.Ordinal) ? $"{what} is a private key, not a certificate; "
                + "the two files may be swapped"
            : pem.Contains("-----BEGIN CERTIFICATE-----", StringComparison.Ordinal) ? $"{what} has a certificate that is "
                + "truncated; copy the file again"
            : $"{what} has no certificate");
    }

    /// <summary>As <see cref="Certificates"/>, with the leaf first even if the text begins with its CA.</summary>
    public static X509Certificate2Collection Chain(string pem, string what)
    {
        X509Certificate2Collection chain = Certificates(pem, what);
        X509Certificate2 leaf = chain.FirstOrDefault(
            one => !chain.Any(other => other.Issuer == one.Subject && other.Subject != one.Subject)) ?? chain[0];
        chain.Remove(leaf);
        chain.Insert(0, leaf);
        return chain;
    }

    /// <summary>The leaf certificate of a text with its private key.</summary>
    /// <exception cref="InvalidDataException">The key is missing, is protected, or belongs to another certificate.</exception>
    public static X509Certificate2 WithKey(string certPem, string keyPem, string certName, string keyName)
    {
        if (!keyPem.Contains("PRIVATE KEY-----", StringComparison.Ordinal))
            throw new InvalidDataException($"{keyName} has no private key{(keyPem.Contains("CERTIFICATE-----", StringComparison.Ordinal) ? " but a certificate; the two files may be swapped" : "")}");
        if (keyPem.Contains("ENCRYPTED", StringComparison.Ordinal))
            throw new InvalidDataException($"{keyName} is protected with a password, which s3d cannot prompt for at startup; "
                + "write it without one: openssl pkey -in FILE -out NEWFILE");
        X509Certificate2Collection chain = Chain(certPem, certName);
        try
        {
            if (chain[0].GetKeyAlgorithm() is Ed25519 or Ed448)
                throw new InvalidDataException($"{certName} has an Ed25519 or Ed448 key, which s3d cannot use for TLS; "
                    + "issue a certificate with an ECDSA or RSA key");
            return ForTls(X509Certificate2.CreateFromPem(chain[0].ExportCertificatePem(), keyPem));
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            throw new InvalidDataException($"{keyName} cannot be read or does not belong to {certName}; "
                + "specify the key that matches this certificate", e);
        }
        finally
        {
            foreach (X509Certificate2 certificate in chain)
                certificate.Dispose();
        }
    }

    // The TLS library of Windows refuses a key that exists only in the memory of this process.
    private static X509Certificate2 ForTls(X509Certificate2 certificate)
    {
        if (!OperatingSystem.IsWindows())
            return certificate;
        using (certificate)
            return X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), password: null);
    }

    private static string WhyNone(string text, byte[] bytes) => bytes switch
    {
        [] => "is empty; copy the file again",
        [0x30, 0x80 or 0x81 or 0x82, ..] => "is a binary (DER or PKCS#12) file; convert it to PEM, for example with: openssl x509 -inform der -in FILE -out NEWFILE",
        _ when text.Contains("BEGIN ", StringComparison.Ordinal) =>
            "has other dashes in its first line than the five hyphens of '-----BEGIN'; copy the file again and not from a formatted text",
        _ => "is not a PEM file: it has no line '-----BEGIN ...-----'",
    };
}
