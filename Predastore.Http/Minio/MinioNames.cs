using System.Globalization;
using Predastore.Http.Iam;

namespace Predastore.Http.Minio;

/// <summary>
/// What things of one kind are called here. Names of IAM have fewer characters than those of MinIO, and no case. Each thing gets a name, for a
/// policy or group that stayed behind could be one that denies something.
/// </summary>
internal sealed class MinioNames
{
    private readonly Dictionary<string, string> _here = new(StringComparer.Ordinal);

    /// <param name="import">Is told of names that change.</param>
    /// <param name="kind">What has the names.</param>
    /// <param name="names">As MinIO has them.</param>
    /// <param name="max">Characters allowed.</param>
    public MinioNames(MinioImport import, string kind, IEnumerable<string> names, int max)
    {
        var taken = new HashSet<string>(StringComparer.OrdinalIgnoreCase);

        // Names that can stay come first, so that no other takes their place.
        foreach (string name in names.OrderBy(name => IamCall.IsName(name, max) ? 0 : 1).ThenBy(name => name, StringComparer.Ordinal))
        {
            string near = string.Concat(name.Select(one => IamCall.IsOfName(one) ? one : '-')), here = near;
            for (int number = 2; !IamCall.IsName(here, max) || !taken.Add(here); number++)
            {
                string suffix = "-" + number.ToString(CultureInfo.InvariantCulture);
                here = near[..Math.Min(near.Length, max - suffix.Length)] + suffix;
            }

            _here.Add(name, here);
            if (here != name)
                import.Lose(kind, name, $"Only its name: it is imported as {here}. "
                    + $"Names have at most {max} letters, digits and _+=,.@-, and no two may differ only in case");
        }
    }

    /// <summary>The name here.</summary>
    public string this[string name] => _here[name];
}
