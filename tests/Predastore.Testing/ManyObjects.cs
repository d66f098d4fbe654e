using System.Globalization;

namespace Predastore.Testing;

/// <summary>The objects of a large test cluster, by their numbers. A tenth has shards, and the others are inline.</summary>
public static class ManyObjects
{
    /// <summary>The bucket of all.</summary>
    public const string Bucket = "many";

    /// <summary>Where a key sorts. Keys are spread, so that new rows do not simply follow the old ones.</summary>
    public static uint RankOf(int number) => (uint)number * 2654435761;

    /// <summary>The key of an object.</summary>
    public static string KeyOf(int number) => string.Create(CultureInfo.InvariantCulture, $"{RankOf(number):x8}/object-{number}");

    /// <summary>The bytes of an object. They begin with its number.</summary>
    public static byte[] BodyOf(int number)
    {
        byte[] body = number % 10 == 0 ? Noise.Bytes(5000) : new byte[100];
        BitConverter.GetBytes(number).CopyTo(body, 0);
        return body;
    }
}
