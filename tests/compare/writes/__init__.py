"""The parts of `write_fields.py`: its tables of routes and fields, and what runs and judges their trials."""
