"""The records that a cluster consists of, by subject. They are frozen, and labs save them."""
